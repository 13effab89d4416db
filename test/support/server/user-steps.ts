import { expect, onTestFinished } from 'vitest';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import type { DefaultConfig } from '../../../src/contracts/config/settings.ts';
import { formatApprovalName, requireProposal } from '../../../src/core/approvals/requests.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { startTestServer } from './http.ts';
import type { PendingRequest } from './pending-approvals.ts';
import { findEndedIncident, findPendingApproval, type TestServerOptions, type TestUserName } from './test-server.ts';

/** Puts Mendgate in Assistant mode, in which a user runs every plan. */
export const inAssistantMode = (config: DefaultConfig): DefaultConfig => ({
  ...config,
  autonomy: { ...config.autonomy, mode: 'assistant' },
  recovery: { ...config.recovery, checkIntervalSeconds: 60 },
});

const forbid = () => Promise.reject(new MendgateError('Forbidden', 'the request is forbidden', 'Grant it.'));

/** Denies every write to a cluster, and every dry run of one, as an installation with only the reader's role does. */
export const withoutWriteAccess = (ports: Ports): Ports => ({
  ...ports,
  clusters: {
    open: async (...args) => ({
      ...(await ports.clusters.open(...args)),
      patch: forbid,
      create: forbid,
      delete: forbid,
      evict: forbid,
    }),
  },
});

/** Starts a test server with shortcuts for what a user does about a request to run steps. */
export async function startUserStepServer(options: TestServerOptions = { config: inAssistantMode }) {
  const server = await startTestServer(options);
  onTestFinished(() => expect(server.errors).toEqual([]));
  const post =
    (action: string) =>
    (request: PendingRequest, as: TestUserName, fields = {}) =>
      server.send('POST', `/api/v1/approvals/${formatApprovalName(request)}/${action}`, {
        as,
        body: { planHash: request.planHash, ...fields },
      });
  return {
    ...server,
    take: post('take'),
    report: post('report'),
    /** Sends the patches that a request asks for, as its commands would. */
    async runSteps(request: PendingRequest) {
      const { plan } = (await requireProposal(server.ports.store, request)).value;
      for (const position of request.userSteps?.positions ?? []) {
        const step = plan.steps[position];
        if (step?.type !== 'kubernetes.patch') throw new Error(`step ${position} is not a patch`);
        const patch = request.userSteps?.direction === 'forward' ? step.patch : step.inverse;
        await server.demo.cluster('executor').patch(step.ref, patch, { dryRun: false, manager: 'kubectl-patch' });
      }
    },
    untilNextRequest: (previous: PendingRequest) =>
      server.until('the next request', async () => {
        const request = await findPendingApproval(server);
        return request?.id === previous.id ? undefined : request;
      }),
    untilEnded: () => server.until('the end of the incident', () => findEndedIncident(server)),
    listEvents: (name: string) => server.published.filter(({ event }) => event === name),
    /** Lists the writes that Mendgate itself has made. */
    listOwnWrites: () =>
      server.demo.calls().filter(({ outcome, manager }) => outcome === 'applied' && manager.startsWith('mendgate')),
  };
}
