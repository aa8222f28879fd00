apiVersion: v2
name: holdfast
description: A Redis-compatible data server with replicas and sentinels, whose Service follows the primary at once
type: application
version: 0.8.0
appVersion: "0.8.0"
kubeVersion: ">=1.27.0-0"
keywords: [redis, valkey, sentinel, high-availability, cache]
