/** A KWOK Stage (kwok.x-k8s.io/v1alpha1): steps that run on matching objects after an optional delay. */
export type Stage = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: Readonly<Record<string, unknown>>;
};
/** A selector expression of a stage. */
export type Match = {
  readonly jq: { readonly key: string; readonly operator: string; readonly values?: readonly string[] };
};
/** An action that a stage performs. */
export type Step = Readonly<Record<string, unknown>>;
/** A stage's delay and weight. KWOK chooses randomly by weight among matching stages; 0 marks the fallback. */
export type Timing = { readonly weight?: number; readonly delay?: Readonly<Record<string, unknown>> };

// Selectors use jq because a jq error counts as an absent value. A CEL error blocks all stages, including deletion.
/** Matches if the expression has no value. */
export const absent = (key: string): Match => ({ jq: { key, operator: 'DoesNotExist' } });
/** Matches if the expression has a value. */
export const present = (key: string): Match => ({ jq: { key, operator: 'Exists' } });
/** Matches if the expression yields one of the values. */
export const oneOf = (key: string, ...values: string[]): Match => ({ jq: { key, operator: 'In', values } });
/** Matches if the expression yields none of the values. */
export const noneOf = (key: string, ...values: string[]): Match => ({ jq: { key, operator: 'NotIn', values } });
/** Matches if the expression is true. */
export const matchesJq = (key: string): Match => oneOf(key, 'true');

/** Marks pods and nodes whose status is set by a test. KWOK still handles pod deletion. */
const simulatedAnnotation = '.metadata.annotations["fault.sim/played"]';
export const managedByKwok = absent(simulatedAnnotation);
export const active = absent(`.metadata.deletionTimestamp // ${simulatedAnnotation}`);
/** Matches scheduled pods that have no container status yet. */
export const newlyScheduled = absent('.status.containerStatuses');
export const running = oneOf('.status.phase', 'Running');
export const allReady = matchesJq('[.status.containerStatuses[].ready] | all');
/** Matches pods with a container that is waiting for the given reason. */
export const waiting = (reason: string): Match => oneOf('.status.containerStatuses[].state.waiting.reason', reason);

/** Defines the jq variables $a (annotations), $c (target container name or "") and $cs (target containers). */
export const jqPrelude = `(.metadata.annotations // {}) as $a | ($a["fault.sim/container"] // "") as $c | [.spec.containers[] | select($c == "" or .name == $c)] as $cs | `;

/** Delays a stage by a fixed time. */
export const after = (milliseconds: number): Timing => ({ delay: { durationMilliseconds: milliseconds } });

/** Runs after `first` ms and then every `interval` ms. The Ready condition's lastProbeTime marks a repeat. */
export const every = (first: number, interval: number): Timing => ({
  delay: {
    durationMilliseconds: interval,
    durationFrom: {
      jq: {
        expression: `if ([.status.conditions[] | select(.type == "Ready" and .lastProbeTime != null)] | length) > 0 then "${interval}ms" else "${first}ms" end`,
      },
    },
  },
});

/** A step that patches the status subresource; `template` is Go template text that yields YAML. */
export const status = (template: string): Step => ({ patch: { subresource: 'status', root: 'status', template } });

/** Builds a stage that runs when all expressions match. */
export function stage(
  kind: 'Pod' | 'Node',
  name: string,
  matchExpressions: readonly Match[],
  steps: readonly Step[],
  timing: Timing = {},
): Stage {
  return {
    apiVersion: 'kwok.x-k8s.io/v1alpha1',
    kind: 'Stage',
    metadata: { name },
    spec: { resourceRef: { apiGroup: 'v1', kind }, selector: { matchExpressions }, ...timing, steps },
  };
}
