import { routes } from '../../../src/contracts/api/routes/registry.ts';
import { indexes } from '../../../src/core/platform/store/keys.ts';
import { iterateIndex } from '../../../src/core/platform/store/read.ts';
import { parseItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { type TestServer, tenant } from './test-server.ts';

/** The routes other than GET that need not write an audit entry during the request, by reason. */
const exemptions: Record<string, string[]> = {
  'changes nothing': [
    'check-alert-coverage',
    'check-edit',
    'find-latest-release',
    'open-link',
    'preview-requests',
    'run-proposal',
    'search-knowledge',
    'simulate-reflection',
    'start-sso',
    'test-connection',
    'test-cluster',
    'test-evidence-source',
    'test-llm-model',
    'test-repository',
    'validate-runbook',
    'preview-silence',
    'simulate-policy',
    'replay-policy',
  ],
  'audited when the result is used': [
    'receive-slack-event',
    'receive-slack-interaction',
    'receive-webhook',
    'request-sign-in-email',
    'upload-knowledge-part',
  ],
  'grants read access that the caller already has': ['create-websocket-ticket'],
  'covered by batch-decisions.test.ts': ['submit-batch-decision'],
};

/** Lists the routes that can change something but are not among those seen to write an audit entry. */
export function listUnauditedRoutes(audited: ReadonlySet<string>): string[] {
  const exempt = Object.values(exemptions).flat();
  return routes
    .filter(({ id, method }) => method !== 'GET' && !audited.has(id) && !exempt.includes(id))
    .map(({ id }) => id);
}

/** Counts the entries in all of the tenant's audit logs. */
export async function countAuditEntries({ ports }: TestServer): Promise<number> {
  let count = 0;
  for await (const head of iterateIndex(ports.store, { list: indexes.logs(tenant), limit: 200 }))
    count += parseItem(schemas.logHead, head).value.seq;
  return count;
}
