import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createDynamoAuditTrail } from '../../../src/adapters/store/dynamodb/audit-table.ts';
import type { AuditEntry } from '../../../src/contracts/incidents/audit-log.ts';
import { dynoxideSkipReason, type LocalDynamo, readAuditTable, startDynoxide } from '../../support/fakes/dynoxide.ts';
import { auditContract, buildChain } from '../../support/port-contracts/audit-contract.ts';
import { catchErrorCode, uniqueKey } from '../../support/port-contracts/fixtures.ts';

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'on dynoxide', () => {
  let dynamo: LocalDynamo;
  beforeAll(async () => {
    dynamo = await startDynoxide();
  });
  afterAll(() => dynamo.close());

  auditContract('AuditTrail in DynamoDB', () => ({
    audit: createDynamoAuditTrail({ client: dynamo.client, table: dynamo.audit }),
    readEntries: (incident) => readAuditTable(dynamo, 'acme', incident),
  }));

  test('reports a missing table or unreachable service as Unavailable', async () => {
    const [entry] = buildChain(uniqueKey(), 1) as [AuditEntry];
    const missingTable = createDynamoAuditTrail({ client: dynamo.client, table: 'missing' });
    expect(await catchErrorCode(missingTable.append(entry))).toBe('Unavailable');
    const other = await startDynoxide();
    await other.close();
    expect(
      await catchErrorCode(createDynamoAuditTrail({ client: other.client, table: other.audit }).append(entry)),
    ).toBe('Unavailable');
  });
});
