# What `helm install` gives a new release, for Argo CD and `helm template`, which cannot tell that a release is new.
# A release that runs without shared settings needs `server.sharedConfig: prepare` first; see the README.
server:
  quorumWrites: receipt
  sharedConfig: "yes"
proxy:
  enabled: true
