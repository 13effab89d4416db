import { onTestFinished } from 'vitest';
import type { DefaultConfig } from '../../../src/contracts/config/settings.ts';
import type { ProposedStep } from '../../../src/contracts/llm/investigation.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import { createLocalLlm } from '../../../src/runtime/local/llm.ts';
import { answerWith, buildFinding, commandStep, hideCause, scriptAgent } from '../llm/agent-script.ts';
import { startScriptedServer } from '../llm/scripted-server.ts';
import type { HttpTestServer } from './http.ts';
import type { PendingRequest } from './pending-approvals.ts';
import { administer } from './tenancy.ts';
import { startUserStepServer } from './user-steps.ts';

/** Builds a model's step for a statement on the connection `orders`. */
export const sqlStep = (statement: string, maxRows = 1, params: object = {}): ProposedStep =>
  commandStep('Deployment/cart', { program: 'sql', connection: 'orders', statement, maxRows }, params);

/** Adds or replaces the connection `orders`. By default, it allows writes and the model's SQL. */
export async function putDatabase(server: HttpTestServer, fields: object = {}, password = 'unused-Password-1') {
  await administer(server, 'PUT', '/credentials/orders', { type: 'password', value: password });
  const address = { type: 'postgres', host: 'db.invalid', username: 'app', database: 'orders' };
  const access = { credential: 'orders', readOnly: false, allowModelSql: true };
  await administer(server, 'PUT', '/connections/orders', { ...address, ...access, ...fields });
}

interface Options {
  config?(config: DefaultConfig): void;
  /** Stands in for the database. */
  run?: Ports['connectors']['run'];
  log?: string;
}

/** Starts a server whose rules cannot explain the demo alert, and whose model proposes these steps. */
export async function startModelSqlServer(plan: ProposedStep[], { config, run, log }: Options = {}) {
  const model = await startScriptedServer(scriptAgent([], (input) => answerWith(buildFinding(input, { plan }))));
  onTestFinished(model.close);
  const server = await startUserStepServer({
    usersWithEmail: ['ada'],
    config(defaults) {
      const changed = structuredClone(defaults);
      for (const task of ['triage', 'reflection'] as const) changed.llm.tasks[task].enabled = false;
      changed.workflow.approvals = { low: 1, medium: 1, high: 1, critical: 1 };
      changed.recovery.checkIntervalSeconds = 60;
      config?.(changed);
      return changed;
    },
    wrapPorts: (ports) => ({
      ...ports,
      llm: createLocalLlm(model.env),
      clusters: { open: async (...args) => hideCause(await ports.clusters.open(...args), log) },
      connectors: { ...ports.connectors, ...(run && { run }) },
    }),
  });
  return {
    ...server,
    confirm: (request: PendingRequest, fields: object = {}) =>
      server.decide(request, {
        as: 'ada',
        body: { verdict: 'approved', planHash: request.planHash, confirm: true, ...fields },
      }),
  };
}
