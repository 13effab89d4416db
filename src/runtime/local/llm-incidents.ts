// Measures a model on the recorded incidents in examples/incidents/.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { addCharges, noCharge, roundUsd } from '../../core/llm/cost.ts';
import { Expectation, isRightCause, isRightPlan } from '../../core/llm/expectation.ts';
import { describeMissingPrice, loadPrices } from '../../core/llm/prices.ts';
import { openOfflineLlm } from './llm.ts';
import { diagnoseOffline, loadConfig, type OfflineResult, parseSuppliedAlerts } from './offline-diagnosis.ts';
import { findPackageRoot } from './package-root.ts';

const BundledIncident = Expectation.extend({
  /** Its snapshot is `NAME.tar.gz`. */
  name: z.string().regex(/^[a-z-]+$/),
  /** What happened, for the user. */
  truth: z.string(),
  /** The first alert, as Alertmanager sends it. */
  alert: z.strictObject({ labels: z.record(z.string(), z.string()), startsAt: z.iso.datetime() }),
});
type BundledIncident = z.infer<typeof BundledIncident>;

/** The result of each incident, the totals, and advice if the model makes plans worse. */
export type IncidentReport = ReturnType<typeof summarize>;

/**
 * Works out what a measurement can cost. Nothing is sent until `run` is called. Each incident then has its own budget,
 * which is checked before every call, so `limit` is the sum of those budgets.
 *
 * @param defaultConfig - A directory that overrides the default configuration.
 * @throws MendgateError `InvalidInput` if no LLM is configured, or if it may only advise.
 */
export async function prepareMeasurement(env: NodeJS.ProcessEnv, defaultConfig?: string) {
  const config = loadConfig(defaultConfig);
  const { agent, budget } = config.llm;
  if (agent.role === 'advise')
    throw new MendgateError(
      'InvalidInput',
      'a model with the role advise changes no plan, so its plans cannot be measured',
      `Set agent.role to decide in llm.json in ${defaultConfig}.`,
    );
  const { ports, close } = openOfflineLlm(config, env);
  close();
  const model = ports.llm.models?.[config.llm.tasks.investigation.tier][0] ?? '';
  const folder = join(findPackageRoot(), 'examples', 'incidents');
  const incidents = z
    .array(BundledIncident)
    .parse(parseTrustedJson(readFileSync(join(folder, 'incidents.json'), 'utf8')));
  const sum = (unit: 'usd' | 'tokens') => incidents.length * Math.min(budget.perIncident[unit], budget.perDay[unit]);
  return {
    model,
    count: incidents.length,
    limit: { usd: roundUsd(sum('usd')), tokens: sum('tokens') },
    warning: describeMissingPrice(await loadPrices(ports.llm, config.llm, ports.clock.now()), model),
    async run(onStart: (name: string, index: number) => void): Promise<IncidentReport> {
      const items: IncidentResult[] = [];
      for (const [index, incident] of incidents.entries()) {
        onStart(incident.name, index);
        items.push(await measureIncident(incident, folder, env, defaultConfig));
      }
      return summarize(items);
    },
  };
}

type IncidentResult = Awaited<ReturnType<typeof measureIncident>>;

/** Plans an incident as `mendgate diagnose --plan --snapshot --alert` does, without and with `--llm`. */
async function measureIncident(
  incident: BundledIncident,
  folder: string,
  llmEnv: NodeJS.ProcessEnv,
  defaultConfig?: string,
) {
  const { name, truth, alert } = incident;
  const target = { snapshot: join(folder, `${name}.tar.gz`) };
  const bytes = Buffer.from(JSON.stringify({ alerts: [{ status: 'firing', ...alert }] }));
  const alerts = parseSuppliedAlerts({ source: 'alertmanager', bytes });
  const options = { plans: true, alerts, ...(defaultConfig !== undefined && { defaultConfig }) };
  const judgePlans = ({ plans, incomplete }: OfflineResult) => {
    const all = [...plans.map(({ plan }) => plan), ...incomplete];
    return { isRight: isRightPlan(all, incident), titles: all.map(({ title }) => title) };
  };
  const rulePlan = judgePlans(await diagnoseOffline(target, {}, options));
  const startedAt = performance.now();
  const result = await diagnoseOffline(target, {}, { ...options, llmEnv });
  const seconds = Math.round(performance.now() - startedAt) / 1000;
  const { findings, investigation } = result.diagnosis;
  const finding = findings.find(({ origin }) => origin === 'llm');
  return {
    name,
    truth,
    status: investigation?.status,
    cause: finding
      ? { isRight: isRightCause(finding, incident), object: finding.object, title: finding.cause.title }
      : null,
    plan: judgePlans(result),
    rulePlan,
    seconds,
    usage: investigation?.usage.total ?? noCharge,
    notes: investigation?.notes ?? [],
  };
}

function summarize(items: IncidentResult[]) {
  const count = (key: 'cause' | 'plan' | 'rulePlan') => items.filter((item) => item[key]?.isRight).length;
  const total = {
    rightCauses: count('cause'),
    rightPlans: count('plan'),
    rightRulePlans: count('rulePlan'),
    seconds: Math.round(items.reduce((sum, { seconds }) => sum + seconds * 1000, 0)) / 1000,
    usage: items.reduce((sum, { usage }) => addCharges(sum, usage), noCharge),
  };
  const advice =
    'With this model, fewer plans are right than with the rules alone. Keep it advisory: mendgate config set llm agent.role=advise';
  return { items, total, ...(total.rightPlans < total.rightRulePlans && { advice }) };
}
