# What a new release gets anyway. With rbac.create=false there is no manager to decide that, and Argo CD and
# `helm template` need this file. A release without shared settings then needs `server.sharedConfig: prepare` first.
server:
  quorumWrites: receipt
  sharedConfig: "yes"
proxy:
  enabled: true
