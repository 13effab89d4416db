import { BatchProcessor, processPartialResponse } from '@aws-lambda-powertools/batch';
import type { DynamoDBRecord, SQSBatchResponse, SQSRecord } from 'aws-lambda';
import { logError } from '../middleware.ts';

/** Lambda's partial batch response. SQS and DynamoDB Streams use the same shape. */
export type BatchResponse = SQSBatchResponse;
type BatchRecord = { messageId: string } | { dynamodb: { SequenceNumber: string } };

/**
 * Processes records in order. A failed record is logged and reported to Lambda, and does not stop the rest.
 *
 * @param name - Handler name for log entries.
 */
export function processBatch<R extends BatchRecord>(
  name: string,
  source: 'SQS' | 'DynamoDBStreams',
  records: R[],
  processRecord: (record: R) => Promise<void>,
): Promise<BatchResponse> {
  const processAndLog = (record: R) =>
    processRecord(record).catch((error: unknown) => {
      logError(name, error, recordId(record));
      throw error;
    });
  // Powertools reads only the identifier of a record.
  const event = { Records: records as (SQSRecord | DynamoDBRecord)[] };
  return processPartialResponse(event, processAndLog, new BatchProcessor(source), {
    processInParallel: false,
    // Failing the invocation over one poison message would make Lambda reduce its polling concurrency.
    throwOnFullBatchFailure: false,
  });
}

const recordId = (record: BatchRecord): string =>
  'messageId' in record ? record.messageId : record.dynamodb.SequenceNumber;
