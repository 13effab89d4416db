import { ConditionalCheckFailedException } from '@aws-sdk/client-dynamodb';
import { type DynamoDBDocumentClient, PutCommand } from '@aws-sdk/lib-dynamodb';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type AuditEntry, eraseEntry } from '../../../contracts/incidents/audit-log.ts';
import type { AuditTrail } from '../../../core/platform/ports/storage.ts';
import { mapDynamoError } from './errors.ts';

/** Returns the key of an audit entry. The sequence number is zero-padded, so a query returns entries in order. */
export const getAuditKey = ({ tenant, incident, seq }: Pick<AuditEntry, 'tenant' | 'incident' | 'seq'>) => ({
  pk: `${tenant}#${incident}`,
  sk: String(seq).padStart(10, '0'),
});

/**
 * Creates an append-only audit trail in DynamoDB. The `entry` attribute contains the JSON that `mendgate audit verify`
 * reads, without the content, which could never be erased there. Appending an entry again has no effect; appending a different entry under the same key throws `Conflict`.
 */
export function createDynamoAuditTrail({
  client,
  table,
}: {
  client: DynamoDBDocumentClient;
  table: string;
}): AuditTrail {
  return {
    async append(entry) {
      try {
        await client.send(
          new PutCommand({
            TableName: table,
            Item: { ...getAuditKey(entry), hash: entry.hash, at: entry.at, entry: JSON.stringify(eraseEntry(entry)) },
            ConditionExpression: 'attribute_not_exists(pk)',
            ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
          }),
        );
      } catch (error) {
        if (!(error instanceof ConditionalCheckFailedException)) throw mapDynamoError(error, table);
        // The document client does not unmarshall the item in an exception.
        if (error.Item?.hash?.S !== entry.hash) throw hashMismatchError(entry);
      }
    },
  };
}

const hashMismatchError = ({ incident, seq }: AuditEntry): MendgateError =>
  new MendgateError(
    'Conflict',
    `entry ${seq} of ${incident} differs between the audit table and the incident log: one of them was modified`,
    'Compare the two hash chains with `mendgate audit verify`.',
  );
