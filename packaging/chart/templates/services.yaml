# The names of the pods. Nodes must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "quorate.labels" . | nindent 4 }}
  ports:
    - { name: peer, port: 7401 }
    - { name: admin, port: 7402 }
---
# For clients. Any node that is ready takes any request.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  selector: {{- include "quorate.labels" . | nindent 4 }}
  ports:
    - { name: client, port: 7400 }
---
# Every pod, ready or not. A node with a full disk is not ready, but serves reads and backups.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-all
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector: {{- include "quorate.labels" . | nindent 4 }}
  ports:
    - { name: client, port: 7400 }
