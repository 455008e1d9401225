image:
  # Build it with `make image`, and push it to a registry of yours.
  repository: quorate
  # Empty for the version of the chart.
  tag: ""

# The node number of each pod, in the order of the pods. A number that was removed is never used again.
nodes: [1, 2, 3]
# So many pods, from the first, stand in cluster.peers and found the cluster. Later ones wait for `quorate cluster add`.
founders: 3
# The zone of each pod's volume, in the order of the pods. The replicas of a partition avoid sharing one.
# This schedules nothing, and a pod reads it at its next start.
zones: []
# Fixed when the cluster is founded. An empty id is the name of the release.
clusterId: ""
# The number at the founding. It stays, also after `quorate cluster partitions`.
partitions: 4
# Each restore needs a higher one.
generation: 1

# Name of a Secret with authority.pem, root.token, and node-N.pem and node-N.key for each node.
secret: ""
# Without a Secret: anybody who reaches a pod can do anything.
insecure: false

# Further sections of the configuration, as TOML. They may name files of the Secret in /etc/quorate/secret.
config: ""

storage:
  size: 20Gi
  # Empty for the default class. Its disks must really write when fsync returns.
  className: ""

resources:
  requests: { cpu: "1", memory: 2Gi }
  limits: { memory: 2Gi }

# With OnDelete, an upgrade restarts nothing, and you evict one pod after the other.
updateStrategy: RollingUpdate

# Two nodes on one machine fail together. Set this to false only to try the chart.
onePerMachine: true
nodeSelector: {}
tolerations: []
podAnnotations: {}
