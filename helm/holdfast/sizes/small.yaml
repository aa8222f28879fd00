# A cache or a test: two servers of 512 MiB, one processor's worth shared.
server:
  replicas: 2
  resources:
    requests: {cpu: 100m, memory: auto}
    limits: {memory: 512Mi}
  persistence:
    size: 2Gi
