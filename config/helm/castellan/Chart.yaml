apiVersion: v2
name: castellan
description: Kafka brokers with a built-in ZooKeeper ensemble or KRaft quorum
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
keywords: [kafka, zookeeper]
