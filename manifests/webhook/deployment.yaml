apiVersion: apps/v1
kind: Deployment
metadata:
  name: covenant-webhook
  namespace: covenant-system
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: webhook
spec:
  replicas: 2
  # A rollout never goes below the full number, and a new Pod must stay ready for a while before an old one goes.
  minReadySeconds: 5
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: covenant
      app.kubernetes.io/component: webhook
  template:
    metadata:
      labels:
        app.kubernetes.io/name: covenant
        app.kubernetes.io/component: webhook
    spec:
      serviceAccountName: covenant-webhook
      # Mounted because the webhook watches its own kinds.
      automountServiceAccountToken: true
      enableServiceLinks: false
      # Where the cluster allows it outside kube-system (some ask for a ResourceQuota), add by an overlay:
      # priorityClassName: system-cluster-critical
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: covenant
              app.kubernetes.io/component: webhook
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: covenant
              app.kubernetes.io/component: webhook
      # 15 s of serving on after the signal (--drain-delay), up to 30 s for what is under way (--drain-timeout), and some to end.
      terminationGracePeriodSeconds: 50
      securityContext:
        # The user is the image's, or the one that the platform assigns. OpenShift refuses a fixed one.
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: webhook
          image: covenant:0.3.0
          command: [/covenant-webhook]
          args:
            - --tls-cert-file=/etc/covenant/tls/tls.crt
            - --tls-key-file=/etc/covenant/tls/tls.key
          env:
            - name: COVENANT_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: https
              containerPort: 8443
              protocol: TCP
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
            # Often, so that a new Pod takes over before a terminating one has stopped.
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 5
          resources:
            requests:
              cpu: 50m
              memory: 160Mi
            # No CPU limit: throttling turns into reviews that time out.
            limits:
              memory: 160Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            # The whole folder, never a single file by subPath: a renewed certificate must show without a restart.
            - name: tls
              mountPath: /etc/covenant/tls
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: covenant-webhook-tls
            # Without fsGroup the files belong to root, so all may read them. The Pod waits until the Secret exists.
            defaultMode: 0444
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
