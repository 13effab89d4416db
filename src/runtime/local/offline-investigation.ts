import type { DefaultConfig } from '../../contracts/config/settings.ts';
import { listNamedObjects, openLazily, readTargets } from '../../core/llm/fixes/read-targets.ts';
import { type InvestigationRequest, investigate } from '../../core/llm/investigation/agent.ts';
import { applyInvestigation } from '../../core/llm/investigation/findings.ts';
import { readIncidentUsage } from '../../core/llm/usage.ts';
import { openOfflineLlm } from './llm.ts';

/**
 * Runs the agent without a server, with the model from the environment and one incident's budget.
 *
 * @throws MendgateError if no model is configured.
 */
export async function investigateOffline(
  config: DefaultConfig,
  env: NodeJS.ProcessEnv,
  request: Pick<InvestigationRequest, 'subject' | 'alerts' | 'cluster' | 'sources' | 'search'>,
) {
  const [tenant, incident] = ['offline', 'offline'];
  const { ports, close } = openOfflineLlm(config, env);
  try {
    const result = await investigate(ports, {
      ...request,
      tenant,
      incident,
      message: 'opening',
    });
    if (result.status === 'paused') throw new Error('an investigation without a pause time or another attempt paused');
    const open = openLazily(() => ({
      ...request,
      settings: config.diagnosis,
      sendLogs: config.llm.sendLogs !== false,
    }));
    const subject = await readTargets(request.subject, listNamedObjects(result.finding), open);
    const { diagnosis, record, notes } = applyInvestigation(result, subject, config.llm.agent.role);
    const usage = await readIncidentUsage(ports.store, tenant, incident);
    return { diagnosis, record, investigation: { status: result.status, steps: result.steps, notes, usage } };
  } finally {
    close();
  }
}

/** The steps, notes and cost of an investigation, as the CLI reports them. */
export type OfflineInvestigation = Awaited<ReturnType<typeof investigateOffline>>['investigation'];
