apiVersion: apps/v1
kind: Deployment
metadata:
  name: covenant-controller
  namespace: covenant-system
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
spec:
  # One is enough: leader election lets a second one only wait. Raise it for a faster take-over when a node dies.
  replicas: 1
  # The old Pod works on until the new one is ready to take its Lease, so an image that cannot be pulled stops nothing.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: covenant
      app.kubernetes.io/component: controller
  template:
    metadata:
      labels:
        app.kubernetes.io/name: covenant
        app.kubernetes.io/component: controller
    spec:
      serviceAccountName: covenant-controller
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        # The user is the image's, or the one that the platform assigns. OpenShift refuses a fixed one.
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: controller
          image: covenant:0.3.0
          command: [/covenant-controller]
          env:
            - name: COVENANT_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: health
              containerPort: 8080
              protocol: TCP
          livenessProbe:
            httpGet:
              path: /livez
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 2
          resources:
            requests:
              cpu: 50m
              memory: 256Mi
            # No CPU limit: a throttled leader loses its Lease.
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
