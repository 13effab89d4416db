// A server whose model gives scripted answers about an incident of the demo cluster.
import { expect, onTestFinished } from 'vitest';
import type { Scenario } from '../../../src/adapters/demo/scenarios.ts';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import type { DefaultConfig } from '../../../src/contracts/config/settings.ts';
import type { ProposedFinding } from '../../../src/contracts/llm/investigation.ts';
import { formatApprovalName } from '../../../src/core/approvals/requests.ts';
import { requireIncident } from '../../../src/core/incidents/transitions.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../src/core/platform/ports/evidence-sources.ts';
import { schemas, updateItem } from '../../../src/core/platform/store/schemas.ts';
import { createLocalLlm } from '../../../src/runtime/local/llm.ts';
import { listNotices } from '../notices.ts';
import { type HttpTestServer, startTestServer } from '../server/http.ts';
import { findEndedIncident, findPendingApproval, type TestUserName, tenant } from '../server/test-server.ts';
import {
  type AgentInput,
  answerWith,
  buildFinding,
  candidateStep,
  findCandidate,
  hideCause,
  readAgentInput,
  scriptAgent,
} from './agent-script.ts';
import { startScriptedServer } from './scripted-server.ts';

/** Answers with a plan that sets the memory limit of cart. */
export const setMemory = (memoryLimit: string): Partial<ProposedFinding> => ({
  plan: [{ action: 'workload.set-resources', target: null, params: { container: 'app', memoryLimit } }],
});

/** Answers with the first candidate of the rules. */
export const recommend = (input: AgentInput) => ({ plan: [candidateStep(findCandidate(input))] });

export interface ModelOptions {
  /** The model's answers, in order. The last one is repeated. Without any, its requests are denied. */
  answers: (Partial<ProposedFinding> | ((input: AgentInput) => Partial<ProposedFinding>))[];
  scenario?: Scenario;
  /** Whether the rules can see that cart is OOMKilled. */
  isKnown?: boolean;
  /** Returns why the API server refuses a patch. */
  refuse?: (patch: string) => string | false;
  configure?: (config: DefaultConfig) => void;
  /** The evidence sources of the cluster. */
  sources?: EvidenceClient[];
  /** How many reads the model makes first. Each takes 90 seconds. */
  slowReads?: number;
  /** How many answers come before those reads. */
  quickAnswers?: number;
  /** The number of the answer during which another alert joins the incident. */
  staleAt?: number;
  /** Selects another provider or model. */
  env?: NodeJS.ProcessEnv;
  /** Sets the server up, and returns the alert to deliver in place of the scenario's. */
  prepare?: (server: HttpTestServer) => Promise<unknown>;
}

async function markStale(server: HttpTestServer): Promise<void> {
  const { store } = server.ports;
  const stored = await requireIncident(store, { tenant, incident: (await server.incident()).id });
  await store.write([updateItem(schemas.incident, stored, { ...stored.value, dirty: true })]);
}

/** Starts the server and its model, and delivers the alert of the scenario. */
export async function startWithModel({
  answers,
  scenario,
  isKnown = false,
  refuse = () => false,
  configure,
  sources,
  slowReads = 0,
  quickAnswers = 0,
  staleAt,
  env,
  prepare,
}: ModelOptions) {
  let answerCount = 0;
  const reads = Array.from({ length: slowReads }, (_, index) => () => {
    server.advance(90);
    return { tool: 'events', filter: `reason ${index}` };
  });
  const giveAnswer = (input: AgentInput) => {
    const answer = answers[Math.min(answerCount++, answers.length - 1)];
    if (answer === undefined) return { status: 403 };
    const overrides = typeof answer === 'function' ? answer(input) : answer;
    const observations = input.observations.filter(({ type }) => type === 'cluster');
    return answerWith(buildFinding({ observations }, overrides, isKnown ? 'OOMKilled' : undefined));
  };
  const script = scriptAgent([...Array.from({ length: quickAnswers }, () => giveAnswer), ...reads], giveAnswer);
  const model = await startScriptedServer(async (request) => {
    if (answerCount + 1 === staleAt) await markStale(server);
    return script(request);
  });
  onTestFinished(model.close);
  const admit = (cluster: Cluster): Cluster => ({
    ...cluster,
    async patch(ref, operations, options) {
      const refusal = refuse(JSON.stringify(operations));
      // The adapter tells an admission denial from a missing permission.
      const code = String(refusal).startsWith('admission') ? 'Unprocessable' : 'Forbidden';
      if (refusal) throw new MendgateError(code, refusal, 'Nothing was changed.');
      return cluster.patch(ref, operations, options);
    },
  });
  const server: HttpTestServer = await startTestServer({
    ...(scenario && { scenario }),
    config(defaults) {
      const config = structuredClone(defaults);
      for (const task of ['triage', 'reflection'] as const) config.llm.tasks[task].enabled = false;
      configure?.(config);
      return config;
    },
    wrapPorts: (ports) => ({
      ...ports,
      llm: createLocalLlm({ ...model.env, ...env }),
      ...(sources && { evidence: { open: async () => sources } }),
      clusters: {
        async open(...args) {
          // Steps of two passes are told apart by their start times.
          if (staleAt !== undefined) server.advance(1);
          const cluster = admit(await ports.clusters.open(...args));
          return isKnown ? cluster : hideCause(cluster);
        },
      },
    }),
  });
  await server.deliver((await prepare?.(server)) ?? server.alertPayload());
  const post = (path: string, body: object, as: TestUserName = 'ada') =>
    server.send('POST', `/api/v1/${path}`, { as, body });
  async function waitForRequest() {
    const request = await server.until('an approval request', async () => {
      const ended = await findEndedIncident(server);
      const pending = await findPendingApproval(server);
      expect(pending ? undefined : ended?.reason).toBeUndefined();
      return pending;
    });
    const { body } = await server.send('GET', `/api/v1/approvals/${formatApprovalName(request)}`, { as: 'ada' });
    return body as ApprovalDetails;
  }
  return {
    ...server,
    model,
    countRequests: () => model.requests.length,
    countAnswers: () => answerCount,
    post,
    waitForRequest,
    listInputs: () => model.requests.flatMap((request) => readAgentInput(request) ?? []),
    getLastPrompt: () => JSON.stringify(model.requests.at(-1)?.body),
    finish: () => server.until('the incident to end', () => findEndedIncident(server)),
    /** Decides on the next approval request, and returns its details. */
    async decideNext(verdict: 'approved' | 'rejected', reason?: string, fields: { confirm?: true } = {}) {
      const request = await waitForRequest();
      const approvers = (['ada', 'bob'] as const).slice(0, verdict === 'approved' ? request.requiredApprovals : 1);
      const body = { verdict, planHash: request.planHash, reason, ...fields };
      for (const as of approvers) expect((await post(`approvals/${request.name}/decision`, body, as)).status).toBe(200);
      server.advance(1);
      return request;
    },
    /** Selects the first alternative to a request, and returns the request for that. */
    async selectAlternative({ name, planHash, alternatives }: ApprovalDetails) {
      const { status } = await post(`approvals/${name}/alternative`, { action: alternatives[0]?.id, planHash });
      expect(status).toBeLessThan(300);
      server.advance(1);
      return waitForRequest();
    },
  };
}

/** Lists what an approver is told besides the plan. */
export const formatNotices = ({ plan, policy, dryRun }: ApprovalDetails) =>
  listNotices({ plan, policy, dryRun }).map(({ title, text }) => `${title}: ${text}`);
