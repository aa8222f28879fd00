# Five servers of 32 GiB each and five sentinels, on nodes of their own.
server:
  replicas: 5
  resources:
    requests: {cpu: "3", memory: 40Gi}
    limits: {memory: 40Gi}
  maxmemory: 30gb
  persistence:
    size: 128Gi
  antiAffinity: hard
  saveSeconds: 600
  config:
    # A processor for each: the main thread, and two for the clients' sockets.
    io-threads: 3
    repl-backlog-size: 1gb
    min-replicas-to-write: 1
sentinel:
  replicas: 5
  antiAffinity: hard
