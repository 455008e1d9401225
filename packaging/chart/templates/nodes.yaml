{{- $scheme := include "quorate.scheme" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ len .Values.nodes }}
  # No node is ready before the others run. An update still restarts one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  updateStrategy: { type: {{ .Values.updateStrategy | default "RollingUpdate" }} }
  selector:
    matchLabels: {{- include "quorate.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "quorate.labels" . | nindent 8 }}
      annotations:
        # Another configuration restarts the pods.
        checksum/config: {{ .Values.config | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      terminationGracePeriodSeconds: 90
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if .Values.onePerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "quorate.labels" . | nindent 18 }}
      {{- end }}
      containers:
        - name: quorate
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          args: [server, --config, /etc/quorate/config/$(POD).toml{{ if .Values.insecure }}, --insecure{{ end }}]
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            # The command line in a pod talks to the node of that pod.
            - { name: QUORATE_ENDPOINT, value: "{{ $scheme }}://localhost:7400" }
            {{- with .Values.secret }}
            - { name: QUORATE_AUTHORITY, value: /etc/quorate/secret/authority.pem }
            - { name: QUORATE_TOKEN, valueFrom: { secretKeyRef: { name: {{ quote . }}, key: root.token } } }
            {{- end }}
          ports:
            - { name: client, containerPort: 7400 }
            - { name: peer, containerPort: 7401 }
            - { name: admin, containerPort: 7402 }
          startupProbe:
            httpGet: { path: /health/live, port: admin, scheme: {{ upper $scheme }} }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /health/live, port: admin, scheme: {{ upper $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: admin, scheme: {{ upper $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # The pod stops also if the drain is refused. The pause lets the Service take the pod out first.
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - quorate cluster drain "$(quorate cluster status --get endpoints.0.node_id)"; sleep 3
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/quorate }
            - { name: config, mountPath: /etc/quorate/config, readOnly: true }
            {{- if .Values.secret }}
            - { name: secret, mountPath: /etc/quorate/secret, readOnly: true }
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ .Release.Name }} } }
        {{- with .Values.secret }}
        - { name: secret, secret: { secretName: {{ quote . }}, defaultMode: 288 } } # 0440
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
