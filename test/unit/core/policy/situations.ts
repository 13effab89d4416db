import { readLayerConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import type { AutonomySettings } from '../../../../src/contracts/learning/settings.ts';
import type { Policy, PolicyCondition } from '../../../../src/contracts/remediation/policy.ts';
import { decide } from '../../../../src/core/policy/decide.ts';
import type { PolicyFacts } from '../../../../src/core/policy/facts.ts';
import type { ApprovalRules, DecisionInput, TrackRecord } from '../../../../src/core/policy/stage.ts';
import { describeReason } from '../../../../src/views/remediation/approval-reasons.ts';

const defaults = readLayerConfig(`${import.meta.dirname}/../../../../layers/default-config`);
export const action = 'workload.set-resources';
export const cart = { kind: 'Deployment', namespace: 'prod', name: 'cart' };

/** What differs from a routine fix under the shipped settings. */
export interface Situation {
  /** A rule before the shipped ones. */
  first?: PolicyCondition;
  /** A rule after them. */
  last?: PolicyCondition;
  autonomy?: Partial<AutonomySettings>;
  facts?: Partial<PolicyFacts>;
  record?: Partial<TrackRecord>;
  workflow?: Partial<typeof defaults.workflow>;
  policy?: Partial<Policy>;
  declarations?: Partial<typeof defaults.declarations>;
  incident?: object;
  circumstances?: Partial<NonNullable<DecisionInput['circumstances']>>;
  input?: Partial<DecisionInput>;
  alert?: Partial<Alert>;
}

/** Builds the arguments of the decision on a routine fix of one workload. */
export function buildCase(...parts: Situation[]): [ApprovalRules, DecisionInput] {
  const merge = <K extends keyof Situation>(key: K): Situation[K] =>
    Object.assign({}, ...parts.map((part) => part[key]));
  const conditions = [
    ...parts.flatMap(({ first }) => first ?? []),
    ...defaults.policy.conditions,
    ...parts.flatMap(({ last }) => last ?? []),
  ];
  const rules = {
    policy: { ...defaults.policy, conditions, order: conditions.map(({ id }) => id), ...merge('policy') },
    by: { document: 'policy', version: 1, sha256: '' },
    autonomy: { ...defaults.autonomy, ...merge('autonomy') },
    autonomyVersion: 1,
    declarations: { ...defaults.declarations, ...merge('declarations') },
    workflow: { ...defaults.workflow, ...merge('workflow') },
  };
  const common = { cluster: 'main', confidence: 0.9 };
  const plan = { action, cause: 'memory', namespace: 'prod', workloads: 1, hasRollback: true, dryRunPassed: true };
  const history = { failing: cart, target: cart, changed: [cart], canEarnAutonomy: true, successes: 0 };
  const alerts = [{ source: 'alertmanager', ...merge('alert') } as Alert];
  return [
    rules,
    {
      facts: { ...common, ...plan, severity: 'medium', risk: 'low', ...merge('facts') },
      record: { ...common, ...history, ...merge('record') },
      circumstances: {
        incident: merge('incident') as Incident,
        alerts,
        hasFailedFix: false,
        isReleaseOnly: false,
        lapse: undefined,
        unownedTarget: undefined,
        ...merge('circumstances'),
      },
      now: '2027-01-04T12:00:00.000Z',
      ...merge('input'),
    },
  ];
}

/** Makes the decision in a situation. */
export const decideOn = (...parts: Situation[]) => decide(...buildCase(...parts));

/** Returns the reason of the decision. */
export const explain = (...parts: Situation[]): string => describeReason(decideOn(...parts).policy);
