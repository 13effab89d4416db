import { Duration } from 'aws-cdk-lib';
import {
  EventSourceMapping,
  FilterCriteria,
  FilterRule,
  type Function as Lambda,
  StartingPosition,
} from 'aws-cdk-lib/aws-lambda';
import type { Queue } from 'aws-cdk-lib/aws-sqs';
import { Construct } from 'constructs';
import { prefixes } from '../../src/core/platform/store/keys.ts';

/**
 * Sends outbox rows, audit log entries and new WebSocket connections from the table's stream to its consumer. A record
 * that keeps failing goes to the dead-letter queue. Its outbox row remains, and the sweeper retries it every minute.
 */
export class OutboxStream extends Construct {
  constructor(scope: Construct, id: string, props: { streamArn: string; handler: Lambda; deadLetterQueue: Queue }) {
    super(scope, id);
    new EventSourceMapping(this, 'Mapping', {
      target: props.handler,
      eventSourceArn: props.streamArn,
      // Includes rows written before the mapping was created.
      startingPosition: StartingPosition.TRIM_HORIZON,
      batchSize: 10,
      // Order is preserved per partition key, and therefore per incident.
      parallelizationFactor: 10,
      bisectBatchOnError: true,
      reportBatchItemFailures: true,
      retryAttempts: 5,
      maxRecordAge: Duration.hours(1),
      onFailure: { bind: () => ({ destination: props.deadLetterQueue.queueArn }) },
      filters: [
        // MODIFY covers rows that are re-queued for an approval request.
        FilterCriteria.filter({
          eventName: FilterRule.or('INSERT', 'MODIFY'),
          dynamodb: { Keys: { sk: { S: FilterRule.beginsWith(prefixes.outbox) } } },
        }),
        // Audit log entries are immutable.
        FilterCriteria.filter({
          eventName: FilterRule.isEqual('INSERT'),
          dynamodb: { Keys: { sk: { S: FilterRule.beginsWith(prefixes.log) } } },
        }),
        // A new connection can overwrite the item of a closed one.
        FilterCriteria.filter({
          eventName: FilterRule.or('INSERT', 'MODIFY'),
          dynamodb: { Keys: { sk: { S: FilterRule.beginsWith(prefixes.connection) } } },
        }),
      ],
    });
  }
}
