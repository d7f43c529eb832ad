# Alerts about Covenant itself, as Prometheus reads them (rule_files). prometheus-rule.yaml holds the same for the Prometheus
# Operator; the text of both is held equal by a test, and `promtool test rules` runs each alert firing and at rest.
# docs/alerts.md says what to do about each. keep_firing_for needs Prometheus 2.42.
groups:
  - name: covenant-webhook
    rules:
      - alert: CovenantWebhookAbsent
        expr: absent(covenant_webhook_connections)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Prometheus gets no metrics from any covenant-webhook Pod.
          description: While no webhook answers, the API server refuses new contracts, Tenants, Databases and Instances, changes to their spec, and Pods that ask for injection. Other requests are not affected.
          runbook: docs/alerts.md#covenantwebhookabsent

      # Prometheus may notice a stopped webhook later than the controller does, so this does not wait for that alert to fire.
      - alert: CovenantWebhookUnreachable
        expr: >-
          max(covenant_test_request{result="unreachable"}) == 1
          unless on () absent_over_time(covenant_webhook_connections[3m])
          unless on () ALERTS{alertstate="firing",alertname=~"CovenantWebhookAbsent|CovenantCertificateUntrusted|CovenantCertificateExpiresSoon"}
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: The API server cannot call covenant-webhook.
          description: New contracts, Tenants, Databases and Instances are refused, and so are changes of their spec.
          runbook: docs/alerts.md#covenantwebhookunreachable

      - alert: CovenantWebhookUnconfirmed
        expr: >-
          max(covenant_test_request{result="unknown"}) == 1
          unless on () ALERTS{alertstate="firing",alertname=~"CovenantWebhookAbsent|CovenantCertificateUntrusted|CovenantWebhookUnregistered|CovenantBundleOutOfSync"}
        for: 30m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: The controller's test request gets no answer from covenant-webhook.
          description: Invalid objects may be stored, and an unreachable webhook would not be noticed.
          runbook: docs/alerts.md#covenantwebhookunconfirmed

      - alert: CovenantCertificateUntrusted
        expr: covenant_certificate_trust{state="untrusted"} == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: API servers do not trust the certificate of a covenant-webhook.
          description: The caBundle of the webhook configuration does not match the certificate that this Pod serves.
          runbook: docs/alerts.md#covenantcertificateuntrusted

      - alert: CovenantCertificateTrustUnknown
        expr: covenant_certificate_trust{state="unknown"} == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: A covenant-webhook cannot read its ValidatingWebhookConfiguration.
          description: Whether API servers trust its certificate is not known.
          runbook: docs/alerts.md#covenantcertificatetrustunknown

      - alert: CovenantWebhookUnregistered
        expr: covenant_certificate_trust{state="unregistered"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: There is no webhook configuration, so API servers do not call covenant-webhook.
          description: Invalid contracts, Tenants, Databases and Instances can be stored; the controller reports them only afterwards, in their status.
          runbook: docs/alerts.md#covenantwebhookunregistered

      # The shipped variants renew with a third of 90 days left. 0 stands for no certificate yet.
      - alert: CovenantCertificateExpiring
        expr: (covenant_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The certificate of a covenant-webhook expires within two weeks.
          description: It should have been renewed with a month left; when it expires, contracts, Tenants, Databases and Instances are refused.
          runbook: docs/alerts.md#covenantcertificateexpiring-covenantcertificateexpiressoon

      - alert: CovenantCertificateExpiresSoon
        expr: (covenant_certificate_expiry_timestamp_seconds > 0) - time() < 2 * 86400
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The certificate of a covenant-webhook expires within two days, or has expired.
          description: When it expires, contracts, Tenants, Databases and Instances are refused.
          runbook: docs/alerts.md#covenantcertificateexpiring-covenantcertificateexpiressoon

      - alert: CovenantCertificateReloadFailing
        expr: increase(covenant_certificate_reloads_total{result="failed"}[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: A covenant-webhook was given a certificate that it cannot use.
          description: The webhook keeps its current certificate; its log says what is wrong with the new one.
          runbook: docs/alerts.md#covenantcertificatereloadfailing

      - alert: CovenantTLSHandshakesFailing
        expr: >-
          sum(rate(covenant_tls_handshakes_total{result="failed"}[10m]))
          > 0.5 * sum(rate(covenant_tls_handshakes_total[10m]))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: More than half of all TLS handshakes with covenant-webhook fail.
          description: API servers may not trust its certificate, or another client is calling it.
          runbook: docs/alerts.md#covenanttlshandshakesfailing

      - alert: CovenantWebhookShedding
        expr: sum by (reason) (rate(covenant_webhook_shed_total[5m])) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: covenant-webhook is overloaded and rejects requests.
          description: API servers retry the call to the webhook, but some requests time out.
          runbook: docs/alerts.md#covenantwebhookshedding

      - alert: CovenantWebhookSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(covenant_webhook_review_seconds_bucket[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: One admission review in a hundred takes longer than a second.
          description: An API server gives up after five seconds.
          runbook: docs/alerts.md#covenantwebhookslow

      - alert: CovenantWebhookFailing
        expr: >-
          sum(rate(covenant_webhook_reviews_total{verdict="failed"}[5m]))
          > 0.05 * sum(rate(covenant_webhook_reviews_total[5m]))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: More than one admission review in twenty ends without a verdict.
          description: Reviews could not be read, ran out of time or met an internal error; the log says which.
          runbook: docs/alerts.md#covenantwebhookfailing

      - alert: CovenantWebhookStalled
        expr: covenant_webhook_stalled == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A covenant-webhook cannot list or watch one of Covenant's kinds.
          description: It answers from outdated objects, so it may refuse a valid change, or accept one that conflicts.
          runbook: docs/alerts.md#covenantwebhookstalled

      - alert: CovenantWebhookPanicked
        expr: increase(covenant_webhook_panics_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: covenant-webhook panicked while it evaluated an admission review.
          description: That object was refused with an internal error; others are not affected.
          runbook: docs/alerts.md#covenantwebhookpanicked

  - name: covenant-controller
    rules:
      - alert: CovenantControllerLeaderless
        expr: (sum(covenant_leader) or vector(0)) < 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: No covenant-controller is the leader.
          description: No status is updated, no database is bound to a Tenant or released, and no certificate is renewed.
          runbook: docs/alerts.md#covenantcontrollerleaderless

      # Only the leader has the gauges below. Their alerts keep firing until a new leader has them, or until
      # CovenantControllerLeaderless fires.
      - alert: CovenantControllerStalled
        expr: max(covenant_stalled) == 1
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: The leading covenant-controller cannot read the objects that it reconciles.
          description: Their status is not updated, so a stopped server or a pending revocation may give no alert.
          runbook: docs/alerts.md#covenantcontrollerstalled

      - alert: CovenantBundleOutOfSync
        expr: max without (pod, instance) (covenant_ca_bundle_in_sync == 0 and covenant_leader == 1)
        for: 10m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: The webhook configuration is out of sync, or no test request has reached the webhook through it.
          description: API servers may get no answer from the webhook.
          runbook: docs/alerts.md#covenantbundleoutofsync

      - alert: CovenantWebhookConfigurationChanged
        expr: sum by (field) (increase(covenant_webhook_configuration_repairs_total[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: The webhook configuration was changed, and the controller has restored it.
          description: The Event DriftCorrected of ValidatingWebhookConfiguration covenant lists the changed fields.
          runbook: docs/alerts.md#covenantwebhookconfigurationchanged-covenantwebhookconfigurationcontested

      - alert: CovenantWebhookConfigurationContested
        expr: sum(increase(covenant_webhook_configuration_repairs_total[10m])) > 10
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Another client keeps overwriting the webhook configuration.
          description: The most likely cause is a GitOps tool that applies an overlay without the component manifests/gitops.
          runbook: docs/alerts.md#covenantwebhookconfigurationchanged-covenantwebhookconfigurationcontested

      - alert: CovenantReconcileFailing
        expr: sum by (kind, class) (rate(covenant_reconcile_errors_total{class!="conflict"}[10m])) > 0.02
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Reconciles of covenant-controller keep failing.
          description: The objects concerned keep their last status; the log names them.
          runbook: docs/alerts.md#covenantreconcilefailing

      # Without honor_labels, as on OpenShift, namespace is that of the controller, and exported_namespace that of the object.
      - alert: CovenantInstanceDown
        expr: >-
          max by (kind, namespace, name, reason)
          (covenant_problem{kind="PostgreSQLInstance",reason="ServerUnreachable"})
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: The server of a PostgreSQLInstance is unreachable.
          description: >-
            {{ $labels.kind }} {{ $labels.name }} reports {{ $labels.reason }}.
            Covenant cannot create, change or drop databases on this server, and applications may be unable to connect.
          runbook: docs/alerts.md#covenantinstancedown

      # Covenant cannot tell a wrong password from a server that refuses everybody.
      - alert: CovenantAdminLoginRefused
        expr: >-
          max by (kind, namespace, name, reason)
          (covenant_problem{kind="PostgreSQLInstance",reason="CredentialRefused"})
        for: 15m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: A PostgreSQL server refuses the admin role, which Covenant logs in as.
          description: >-
            {{ $labels.kind }} {{ $labels.name }} reports {{ $labels.reason }}.
            Applications may be refused too, and Covenant does not test their credentials in the meantime.
          runbook: docs/alerts.md#covenantadminloginrefused

      # An Instance that is being deleted has another reason. Its Tenants then give one alert together.
      - alert: CovenantConnectionNotSecure
        expr: >-
          max by (kind, namespace, name, reason)
          (covenant_problem{kind="PostgreSQLInstance",reason="ConnectionNotSecure"}
          or on (reason) max by (kind, reason) (covenant_problem{kind="PostgreSQLTenant",reason="ConnectionNotSecure"}))
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: The certificate of a PostgreSQL server cannot be verified, or the connection is not secure.
          description: >-
            {{ $labels.kind }} {{ $labels.name }} reports {{ $labels.reason }}.
            If the certificate or its CA has expired, applications cannot open new connections.
          runbook: docs/alerts.md#covenantconnectionnotsecure

      - alert: CovenantInstanceCAExpiring
        expr: min by (name) (covenant_server_ca_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 1h
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: The CA of a PostgreSQL server expires within two weeks.
          description: >-
            PostgreSQLInstance {{ $labels.name }}:
            When the CA expires, no application can connect; the Ready condition of the Instance has the date.
          runbook: docs/alerts.md#covenantinstancecaexpiring-covenantinstancecaexpiressoon

      - alert: CovenantInstanceCAExpiresSoon
        expr: min by (name) (covenant_server_ca_expiry_timestamp_seconds) - time() < 2 * 86400
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: The CA of a PostgreSQL server expires within two days, or has expired.
          description: >-
            PostgreSQLInstance {{ $labels.name }}:
            When the CA expires, no application can connect.
          runbook: docs/alerts.md#covenantinstancecaexpiring-covenantinstancecaexpiressoon

      # A recreated Instance is Ready, and only its Databases report it.
      - alert: CovenantInstanceUnusable
        expr: >-
          max by (kind, namespace, name, reason, database, instance_name, tenant_namespace, tenant)
          (covenant_problem{kind="PostgreSQLInstance",reason=~"InstanceIdentityChanged|ServerReadOnly|RightsMissing|VersionNotSupported"}
          or on (reason) covenant_problem{kind="PostgreSQLDatabase",reason="InstanceIdentityChanged"})
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: A PostgreSQL server answers, but Covenant cannot manage it.
          description: >-
            {{ $labels.kind }} {{ $labels.name }} reports {{ $labels.reason }}.
            Covenant cannot create, change or drop databases on this server, or rotate or revoke passwords.
          runbook: docs/alerts.md#covenantinstanceunusable

      # An Instance that is not Ready has an alert of its own.
      - alert: CovenantDatabasesUnreachable
        expr: >-
          max by (name) (covenant_unreachable_databases) > 0
          unless on (name) covenant_problem{kind="PostgreSQLInstance"}
        for: 15m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: A PostgreSQL server answers, but some of its databases do not.
          description: >-
            PostgreSQLInstance {{ $labels.name }}:
            Applications may be unable to reach those databases, although their Tenants are still Ready.
          runbook: docs/alerts.md#covenantdatabasesunreachable

      - alert: CovenantDatabaseLost
        expr: >-
          max by (kind, namespace, name, reason, database, instance_name, tenant_namespace, tenant)
          (covenant_problem{kind="PostgreSQLDatabase",reason="DatabaseLost"})
        for: 1m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: The database or role of a PostgreSQLDatabase is gone from its server.
          description: >-
            {{ $labels.kind }} {{ $labels.name }} reports {{ $labels.reason }}.
            {{ with $labels.tenant }}It concerns the database {{ $labels.database }} of {{ $labels.tenant_namespace }}/{{ . }}.{{ end }}
            Covenant does not create it again; restore it from a backup.
          runbook: docs/alerts.md#covenantdatabaselost

      # `or on (tenant_uid)` leaves a Database out while its Tenant has the same alert.
      - alert: CovenantCredentialUnusable
        expr: >-
          max by (kind, namespace, exported_namespace, name, reason, database, instance_name, tenant_namespace, tenant)
          (covenant_problem{kind="PostgreSQLTenant",tenant_uid!="",reason=~"CredentialRefused|CredentialLost|CredentialNotFound"}
          or on (tenant_uid) covenant_problem{reason=~"CredentialRefused|CredentialLost|CredentialNotFound"})
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: A PostgreSQL server refuses a stored credential, or the credential is missing.
          description: >-
            {{ $labels.kind }} {{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}{{ $labels.name }} reports {{ $labels.reason }}.
            Covenant never resets a password by itself; the Ready condition of the object says what to do.
          runbook: docs/alerts.md#covenantcredentialunusable

      - alert: CovenantProvisioningFailing
        expr: >-
          max by (kind, namespace, exported_namespace, name, reason, database, instance_name, tenant_namespace, tenant)
          (covenant_problem{kind="PostgreSQLTenant",tenant_uid!="",reason=~"ProvisioningFailed|CredentialStoreFailed|DeliveryFailed"}
          or on (tenant_uid) covenant_problem{reason=~"ProvisioningFailed|CredentialStoreFailed|DeliveryFailed"})
        for: 15m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: A database cannot be created, or its password cannot be stored or delivered.
          description: >-
            {{ $labels.kind }} {{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}{{ $labels.name }} reports {{ $labels.reason }}.
            The controller keeps trying; the Ready condition of the object names the cause.
          runbook: docs/alerts.md#covenantprovisioningfailing

      - alert: CovenantDeletionBlocked
        expr: >-
          max by (kind, namespace, name, reason, database, instance_name, tenant_namespace, tenant)
          (covenant_problem{reason=~"DropBlocked|DropBlockedBySessions|ConflictOnDelete|DeletionBlocked"})
        for: 30m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: The deletion of a PostgreSQLDatabase or PostgreSQLInstance does not finish.
          description: >-
            {{ $labels.kind }} {{ $labels.name }} reports {{ $labels.reason }}.
            {{ with $labels.tenant }}It concerns the database {{ $labels.database }} of {{ $labels.tenant_namespace }}/{{ . }}.{{ end }}
            The Ready condition of the object says what is left, and what to do.
          runbook: docs/alerts.md#covenantdeletionblocked

      - alert: CovenantDatabaseNotReady
        expr: >-
          max by (kind, namespace, exported_namespace, name, reason, database, instance_name, tenant_namespace, tenant)
          (covenant_problem{kind="PostgreSQLTenant",tenant_uid!="",condition="Ready",reason=~"InvalidSpec|Conflict|ImportRefused|FormerAccessRemains|InstanceNotFound|InstanceDeleting|DatabaseDeleting|NotAvailable|SecretNameTaken|ExtensionNotAvailable|DatabaseNotAccessible|AdmissionDenied|AdmissionUnavailable|ServerNotObserved|Provisioning|Binding|BindingComplete|ExtensionPending|DeliveryPending|Releasing|Dropping"}
          or on (tenant_uid) covenant_problem{kind!="SecretContract",condition="Ready",reason=~"InvalidSpec|Conflict|ImportRefused|FormerAccessRemains|InstanceNotFound|InstanceDeleting|DatabaseDeleting|NotAvailable|SecretNameTaken|ExtensionNotAvailable|DatabaseNotAccessible|AdmissionDenied|AdmissionUnavailable|ServerNotObserved|Provisioning|Binding|BindingComplete|ExtensionPending|DeliveryPending|Releasing|Dropping"})
        for: 1h
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: For an hour, a Tenant, Database or Instance has not been Ready.
          description: >-
            {{ $labels.kind }} {{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}{{ $labels.name }} reports {{ $labels.reason }}.
            Its spec asks for something that it cannot get, or a step does not finish.
          runbook: docs/alerts.md#covenantdatabasenotready

      # A revocation becomes a problem after one minute. Other labels would start a new alert, so the one that has begun keeps
      # its labels for as long as either the Tenant or its Database reports the revocation.
      - alert: CovenantRevocationPending
        expr: >-
          max by (kind, namespace, exported_namespace, name, reason, database, instance_name, tenant_namespace, tenant, tenant_uid)
          ((ALERTS{alertname="CovenantRevocationPending",tenant_uid!=""} and on (tenant_uid) covenant_problem{reason="RevocationPending"})
          or on (tenant_uid) covenant_problem{kind="PostgreSQLTenant",tenant_uid!="",reason="RevocationPending"}
          or on (tenant_uid) covenant_problem{reason="RevocationPending"})
        for: 9m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: The revocation of a password has not been completed.
          description: >-
            {{ $labels.kind }} {{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}{{ $labels.name }} reports {{ $labels.reason }}.
            {{ with $labels.tenant }}It concerns the database {{ $labels.database }} of {{ $labels.tenant_namespace }}/{{ . }}.{{ end }}
            The leaked password may still work; covenant status -A shows what the revocation waits for.
          runbook: docs/alerts.md#covenantrevocationpending

      - alert: CovenantRotationStuck
        expr: >-
          max by (kind, namespace, exported_namespace, name, reason, database, instance_name, tenant_namespace, tenant)
          ((covenant_problem{condition="RotationComplete"}
          or covenant_problem{kind="PostgreSQLTenant",tenant_uid!="",reason=~"NewPasswordPending|RetirementPending"})
          or on (tenant_uid) covenant_problem{reason=~"NewPasswordPending|RetirementPending"})
        for: 1h
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: The rotation of a Tenant's password does not complete.
          description: >-
            {{ $labels.kind }} {{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}{{ $labels.name }} reports {{ $labels.reason }}.
            The old password may still work; covenant status says what to do.
          runbook: docs/alerts.md#covenantrotationstuck

      - alert: CovenantGrantFailing
        expr: >-
          max by (kind, namespace, exported_namespace, name, reason, database, instance_name, tenant_namespace, tenant)
          (covenant_problem{condition=~"Grants|GrantsEnding"})
        for: 15m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: Access to a shared database cannot be granted, or cannot be revoked.
          description: >-
            {{ $labels.kind }} {{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}{{ $labels.name }} reports {{ $labels.reason }}.
            A guest Tenant lacks access that it should have, or may keep access that it should lose; status.grants of the granting Tenant says what to do.
          runbook: docs/alerts.md#covenantgrantfailing

      - alert: CovenantContractNotReady
        expr: >-
          max by (kind, namespace, exported_namespace, name, reason)
          (covenant_problem{kind="SecretContract",condition="Ready"})
        for: 30m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: For half an hour, a SecretContract has not been Ready.
          description: >-
            {{ $labels.kind }} {{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}{{ $labels.name }} reports {{ $labels.reason }}.
            Its Secret is missing, is invalid or cannot be checked.
          runbook: docs/alerts.md#covenantcontractnotready

      - alert: CovenantTenantLost
        expr: >-
          max by (kind, namespace, exported_namespace, name, reason, database, instance_name, tenant_namespace, tenant)
          (covenant_problem{kind="PostgreSQLTenant",reason="DatabaseLost"})
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: A PostgreSQLTenant has lost its database.
          description: >-
            {{ $labels.kind }} {{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}{{ $labels.name }} reports {{ $labels.reason }}.
            The database is gone from its server, or the PostgreSQLDatabase was removed by force.
          runbook: docs/alerts.md#covenanttenantlost

      - alert: CovenantRestartStuck
        expr: >-
          max by (kind, namespace, exported_namespace, name, reason)
          (covenant_problem{condition="PodsCurrent"})
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: Pods may run with an old Secret, because their restart is stuck, blocked or not automatic.
          description: >-
            {{ $labels.kind }} {{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}{{ $labels.name }} reports {{ $labels.reason }}.
            Its condition PodsCurrent names the workload, and says what to do.
          runbook: docs/alerts.md#covenantrestartstuck
