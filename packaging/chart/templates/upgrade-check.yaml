{{- $scheme := include "quorate.scheme" . }}
# Kubernetes restarts a pod for an update also while another one is down, and asks no budget.
# So Helm changes nothing unless this job finds every member ready and caught up.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-upgrade-check
  labels: {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    metadata:
      # Other labels than those of the nodes, so that no Service or budget counts this pod.
      labels:
        app.kubernetes.io/name: quorate-upgrade-check
        app.kubernetes.io/instance: {{ .Release.Name }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      containers:
        - name: check
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          args: [cluster, wait, --caught-up]
          env:
            - { name: QUORATE_ENDPOINT, value: "{{ $scheme }}://{{ .Release.Name }}.{{ .Release.Namespace }}.svc:7400" }
            {{- with .Values.secret }}
            - { name: QUORATE_AUTHORITY, value: /etc/quorate/secret/authority.pem }
            - { name: QUORATE_TOKEN, valueFrom: { secretKeyRef: { name: {{ quote . }}, key: root.token } } }
            {{- end }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 128Mi }
          {{- with .Values.secret }}
          volumeMounts:
            - { name: secret, mountPath: /etc/quorate/secret, readOnly: true }
      volumes:
        - { name: secret, secret: { secretName: {{ quote . }}, items: [{ key: authority.pem, path: authority.pem }] } }
          {{- end }}
