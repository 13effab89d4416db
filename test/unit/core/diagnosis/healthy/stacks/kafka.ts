import type { Stack } from './builders.ts';

const broker = `
<plain> INFO  [group-coordinator-event-processor-1] GroupCoordinator:1234 - [GroupCoordinator id=0 topic=__consumer_offsets partition=12] Preparing to rebalance group billing in state PreparingRebalance with old generation 41 (reason: Adding new member consumer-billing-1-4f1c with group instance id null; client reason: not provided).
<plain> INFO  [executor-Rebalance] GroupCoordinator:1234 - [GroupCoordinator id=0] Stabilized group billing generation 42 with 2 members.
<plain> INFO  [group-coordinator-event-processor-1] GroupCoordinator:1234 - [GroupCoordinator id=0] Member consumer-billing-1-4f1b in group billing has failed, removing it from the group.
<plain> WARN  [data-plane-kafka-network-thread-0-ListenerName(PLAIN-9092)-PLAINTEXT-1] Selector:728 - [SocketServer listenerType=BROKER, nodeId=0] Unexpected error from /10.0.1.9 (channelId=10.1.0.7:9092-10.0.1.9:41822-412); closing connection
org.apache.kafka.common.network.InvalidReceiveException: Invalid receive (size = 1195725856 larger than 104857600)
	at org.apache.kafka.common.network.NetworkReceive.readFrom(NetworkReceive.java:94) ~[kafka-clients-3.9.0.jar:?]
	at org.apache.kafka.common.network.KafkaChannel.receive(KafkaChannel.java:462) ~[kafka-clients-3.9.0.jar:?]
<plain> INFO  [data-plane-kafka-network-thread-0-ListenerName(TLS-9093)-SSL-3] Selector:655 - [SocketServer listenerType=BROKER, nodeId=0] Failed authentication with /10.0.1.4 (channelId=10.1.0.7:9093-10.0.1.4:41830-413) (SSL handshake failed)
<plain> INFO  [kafka-log-cleaner-thread-0] LogCleaner:61 - [kafka-log-cleaner-thread-0]: Log cleaner thread 0 cleaned log __consumer_offsets-12 (dirty section = [41, 41])
<plain> INFO  [kafka-scheduler-3] UnifiedLog:66 - [UnifiedLog partition=orders-3, dir=/var/lib/kafka/data/kafka-log0] Deleting segments due to log start offset 4121 breach
<plain> WARN  [kafka-log-cleaner-thread-0] LogCleaner:74 - [kafka-log-cleaner-thread-0]: No log cleaner buffer available for partition old-0
<plain> INFO  [ReplicaFetcherThread-0-1] FetchSessionHandler:580 - [ReplicaFetcher replicaId=0, leaderId=1, fetcherId=0] Node 1 was unable to process the fetch request with (sessionId=412, epoch=41): FETCH_SESSION_ID_NOT_FOUND.
<plain> INFO  [ReplicaFetcherThread-0-1] NetworkClient:1000 - [ReplicaFetcher replicaId=0, leaderId=1, fetcherId=0] Node 1 disconnected.
<plain> INFO  [controller-0-to-controller-registration-channel-manager] NetworkClient:1000 - [NodeToControllerChannelManager id=0 name=heartbeat] Disconnecting from node 2 due to request timeout.
<plain> ERROR [data-plane-kafka-request-handler-2] ReplicaManager:71 - [ReplicaManager broker=0] Error processing append operation on partition orders-3
org.apache.kafka.common.errors.OutOfOrderSequenceException: Out of order sequence number for producer 4121 at offset 41231 in partition orders-3: 12 (incoming seq. number), 9 (current end sequence number)
<plain> INFO  [SnapshotGenerator] SnapshotGenerator:66 - [SnapshotGenerator id=0] Creating new KRaft snapshot file snapshot 00000000000000412310-0000000041`;

const operator = `
<plain> INFO  ClusterOperator:142 - Triggering periodic reconciliation for namespace kafka
<plain> INFO  AbstractOperator:265 - Reconciliation #4121(timer) Kafka(kafka/events): Kafka events will be checked for creation or modification
<plain> INFO  AbstractOperator:559 - Reconciliation #4121(timer) Kafka(kafka/events): reconciled
<plain> WARN  AbstractConfiguration:135 - Reconciliation #4122(timer) Kafka(kafka/events): Configuration option "listeners" is forbidden and will be ignored
<plain> WARN  VersionUsageUtils:60 - The client is using resource type 'kafkas' with unstable version 'v1beta2'
<plain> WARN  AbstractOperator:397 - Reconciliation #4123(watch) Kafka(kafka/events): Failed to acquire lock lock::kafka::Kafka::events within 10000ms.
<plain> WARN  KafkaRoller:374 - Reconciliation #4124(timer) Kafka(kafka/events): Could not verify pod events-kafka/0 is up-to-date, giving up after 10 attempts. Total delay between attempts 127750ms
<plain> INFO  StrimziPodSetController:358 - Reconciliation #4125(watch) StrimziPodSet(kafka/events-kafka): reconciled
<plain> WARN  AdminClient:1 - [AdminClient clientId=adminclient-41] Connection to node -1 (events-kafka-bootstrap/10.96.4.4:9091) could not be established. Node may not be available.
<plain> INFO  NetworkClient:1017 - [AdminClient clientId=adminclient-41] Node -1 disconnected.
<plain> WARN  KafkaAvailability:190 - Reconciliation #4126(timer) Kafka(kafka/events): Topic orders has under-replicated partitions; restart of events-kafka/0 is put off
<plain> INFO  CrdOperator:113 - Reconciliation #4127(timer) Kafka(kafka/events): Status of Kafka events has been updated
<plain> ERROR AbstractOperator:284 - Reconciliation #4128(watch) KafkaConnect(kafka/old): createOrUpdate failed
io.fabric8.kubernetes.client.KubernetesClientException: Failure executing: PUT at: https://10.96.0.1:443/apis/apps/v1/namespaces/kafka/deployments/old. Message: Operation cannot be fulfilled on deployments.apps "old": the object has been modified; please apply your changes to the latest version and try again. Received status: Status(code=409, reason=Conflict)
<plain> WARN  WatchConnectionManager:1 - Exec Failure: io.fabric8.kubernetes.client.WatcherException: too old resource version: 4121 (4199)`;

const consumer = `
<comma> INFO  [consumer-0] org.apache.kafka.clients.NetworkClient - [Consumer clientId=consumer-billing-1, groupId=billing] Node -1 disconnected.
<comma> INFO  [consumer-0] shop.billing.Invoices - 41 invoices written
<comma> INFO  [consumer-0] o.a.k.c.c.i.ConsumerCoordinator - [Consumer clientId=consumer-billing-1, groupId=billing] Request joining group due to: group is already rebalancing
<comma> INFO  [consumer-0] o.a.k.c.c.i.ConsumerCoordinator - [Consumer clientId=consumer-billing-1, groupId=billing] Attempt to heartbeat failed since group is rebalancing
<comma> WARN  [consumer-0] o.a.k.c.c.i.ConsumerCoordinator - [Consumer clientId=consumer-billing-1, groupId=billing] Synchronous auto-commit of offsets {orders-3=OffsetAndMetadata{offset=4121, leaderEpoch=41, metadata=''}} failed: Offset commit cannot be completed since the consumer is not part of an active group for auto partition assignment; it is likely that the consumer was kicked out of the group.
<comma> INFO  [consumer-0] shop.billing.Invoices - 12 invoices written
<comma> WARN  [kafka-producer-network-thread | producer-1] o.a.k.clients.producer.internals.Sender - [Producer clientId=producer-1] Got error produce response with correlation id 412 on topic-partition orders-3, retrying (2147483646 attempts left). Error: NOT_LEADER_OR_FOLLOWER
<comma> WARN  [kafka-producer-network-thread | producer-1] o.a.k.clients.producer.internals.Sender - [Producer clientId=producer-1] Received invalid metadata error in produce request on partition orders-3 due to org.apache.kafka.common.errors.NotLeaderOrFollowerException: For requests intended only for the leader, this error indicates that the broker is not the current leader. Going to request metadata update now
<comma> INFO  [consumer-0] o.a.k.c.FetchSessionHandler - [Consumer clientId=consumer-billing-1, groupId=billing] Error sending fetch request (sessionId=412, epoch=41) to node 0:
org.apache.kafka.common.errors.DisconnectException: null
<comma> WARN  [consumer-0] org.apache.kafka.clients.NetworkClient - [Consumer clientId=consumer-billing-1, groupId=billing] Error while fetching metadata with correlation id 41 : {billing-retry=LEADER_NOT_AVAILABLE}
<comma> INFO  [consumer-0] shop.billing.Invoices - 31 invoices written`;

export const kafka: Record<string, Stack> = {
  'Strimzi Kafka': {
    namespace: 'kafka',
    workloads: [
      { name: 'events-kafka', kind: 'StatefulSet', port: 9092, logs: broker },
      { name: 'billing', env: { KAFKA_BOOTSTRAP: 'events-kafka:9092' }, logs: consumer },
      { name: 'ledger', env: { KAFKA_BOOTSTRAP: 'events-kafka:9092' }, logs: consumer },
      { name: 'strimzi-cluster-operator', port: 8080, logs: operator },
    ],
  },
};
