// biome-ignore-all lint/suspicious/noTemplateCurlyInString: runbook expressions
import type { Policy } from '../../../src/contracts/remediation/policy.ts';
import { startApi, startRunbookServer } from './executions.ts';
import { findPendingApproval } from './test-server.ts';

const post = (action: string) => ({ method: 'POST', url: `/queues/\${{ params.queue }}/${action}` });

/** A runbook whose parameters select the connection of each kind of command. */
const pause = {
  name: 'pause',
  title: 'Pause a queue',
  risk: 'medium',
  match: { alerts: ['QueueBacklog'] },
  connection: '${{ params.target }}',
  parameters: Object.fromEntries(
    Object.entries({ queue: 'orders', target: 'main', undo: 'main', check: 'main', monitor: 'main' }).map(
      ([name, value]) => [name, { type: 'string', default: value }],
    ),
  ),
  prerequisites: [{ name: 'Exists', connection: '${{ params.check }}', http: { method: 'GET', url: '/exists' } }],
  steps: [{ name: 'Pause', http: post('pause'), rollback: { connection: '${{ params.undo }}', http: post('resume') } }],
  verification: [
    {
      name: 'Paused',
      connection: '${{ params.monitor }}',
      http: { method: 'GET', url: '/paused' },
      expect: 'result.status == 200',
    },
  ],
};

/** Builds the conditions of a policy from pairs of an expression and a band. */
export function toConditions(...pairs: [when: string, band: string][]): Pick<Policy, 'conditions' | 'order'> {
  const conditions = pairs.map(([when, band], index) => ({ id: `c${index}`, when, band }));
  return { conditions, order: conditions.map(({ id }) => id) };
}

/** The runbook's check fails the first time, which is before its step. */
function answerAsPausable(): (request: string) => object | undefined {
  let checks = 0;
  return (request) => (request === 'GET /paused' && checks++ === 0 ? undefined : {});
}

/** Starts a server with the active runbook `pause` and the writable connection `main`, which leads to `api`. */
export async function startPauseServer(policy: Partial<Policy> = {}) {
  const server = await startRunbookServer({
    config: (config) => ({ ...config, policy: { ...config.policy, ...policy } }),
  });
  const api = await startApi(answerAsPausable());
  await server.connect(api.spec);
  await server.activate(JSON.stringify(pause));
  return {
    server,
    api,
    /** Waits until the runbook has either written or asked for approval, and says which. */
    waitForVerdict: () =>
      server.until('a write or a request', async () => {
        if (api.listWrites().length > 0) return 'ran';
        return (await findPendingApproval(server)) && 'asked';
      }),
  };
}
