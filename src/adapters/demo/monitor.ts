import pLimit from 'p-limit';
import type { AlertSource } from '../../contracts/alerts/alert.ts';
import { DemoScenario } from '../../contracts/api/demo.ts';
import type { Clock } from '../../core/platform/ports/time.ts';
import { getAlertSource, resolvePayload } from './alerts.ts';
import type { DemoCluster } from './index.ts';
import { type Scenario, scenarios } from './scenarios.ts';
import { listPastReleases, type PastRelease } from './seed.ts';

/** The webhook payload of each scenario whose alerts are firing. */
export type FiringAlerts = Partial<Record<DemoScenario, unknown>>;

/** Stands in for Prometheus, Alertmanager and Datadog in the demo cluster. */
export interface DemoMonitor {
  /** Starts or restarts an outage, sends its alerts and returns its namespace. */
  start(name: DemoScenario): Promise<string>;
  /** Sends the alerts of an outage that is already running. Repeating this after a crash sends the same alerts. */
  fire(name: DemoScenario): Promise<void>;
  /** Resolves the alerts of the workloads that have recovered. */
  evaluate(): Promise<void>;
}

/** What a monitor watches, where it sends alerts, and how it remembers them across restarts. */
export interface DemoMonitorOptions {
  demo: DemoCluster;
  clock: Clock;
  send(payload: unknown, source: AlertSource): Promise<unknown>;
  /** Adds a scenario's runbook to the knowledge base, before its alert is sent. */
  addRunbook?(path: string): Promise<void>;
  /** Brings the change history up to date, before and after a scenario's edits. */
  recordChanges?(): Promise<void>;
  /** Adds the releases that a scenario has in its past to the change history. */
  recordReleases?(releases: PastRelease[]): Promise<void>;
  /** Lets time pass, so that a scenario's edits take effect before its alert is sent. */
  wait?(seconds: number): Promise<void>;
  firing?: FiringAlerts;
  save?(firing: FiringAlerts): void;
}

/** By then, the pods that an edit has broken have crashed and logged why. An investigation starts with the alert. */
const secondsToFail = 3;

/** Each outage has its own namespace, so that several can run at once. */
export function getScenario(name: DemoScenario): Scenario {
  const { namespace, alert, ...objects }: Scenario = scenarios[`demo-${name}`];
  return {
    namespace: name === 'memory' ? namespace : `${namespace}-${name}`,
    ...objects,
    // An alert that started before its previous resolution would be ignored as a replay.
    ...(alert && { alert: { ...alert, secondsAgo: 0 } }),
  };
}

/** Creates a monitor. Its operations run one at a time, and a resolution that was not delivered is sent again. */
export function createDemoMonitor(options: DemoMonitorOptions): DemoMonitor {
  const { demo, clock, send, addRunbook, recordChanges, recordReleases, wait, firing = {}, save } = options;
  const inTurn = pLimit(1);
  const resolve = async (name: DemoScenario): Promise<void> => {
    await send(resolvePayload(firing[name], clock.now()), getAlertSource(getScenario(name)));
    delete firing[name];
    save?.(firing);
  };
  const fire = async (name: DemoScenario): Promise<void> => {
    firing[name] ??= demo.buildAlert(getScenario(name), clock.now());
    save?.(firing);
    await send(firing[name], getAlertSource(getScenario(name)));
  };
  const start = async (name: DemoScenario): Promise<string> => {
    const scenario = getScenario(name);
    if (name in firing) await resolve(name);
    if (scenario.runbook) await addRunbook?.(scenario.runbook);
    demo.seed(scenario);
    await recordReleases?.(listPastReleases(scenario, clock.now()));
    if (scenario.edits) {
      await recordChanges?.();
      demo.edit(scenario);
      await recordChanges?.();
      await wait?.(secondsToFail);
    }
    await fire(name);
    return scenario.namespace;
  };
  const evaluate = async (): Promise<void> => {
    for (const name of DemoScenario.options)
      if (name in firing && !demo.isFailing(getScenario(name))) await resolve(name);
  };
  return { start: (name) => inTurn(start, name), fire: (name) => inTurn(fire, name), evaluate: () => inTurn(evaluate) };
}
