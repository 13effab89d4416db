// Values that move away from what the symptom needs.

import type { FieldDiff } from '../../../../contracts/changes/change.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { joinPath, listValueChanges } from '../../../evidence/changes/fields.ts';
import { getRecentTermination, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import type { ObjectChange, PlanEffect, WorkloadChange } from '../effect.ts';
import { listCurrentPods } from '../revisions.ts';
import { adviseAgainst, type Objection, type SafetyRule, warn } from '../rule.ts';

/** The fields that must not move against a symptom, by the causes that have it. */
const needs: { causes: string[]; symptom: string; field: RegExp; needsLess?: true }[] = [
  {
    causes: ['pod.memory-limit-exceeded', 'pod.heap-exhausted', 'workload.memory-near-limit'],
    symptom: 'runs out of memory',
    field: /\.limits\.memory$/,
  },
  { causes: ['pod.heap-exhausted'], symptom: 'runs out of heap', field: /\.maxHeap$/ },
  { causes: ['workload.cpu-throttled', 'workload.cpu-saturated'], symptom: 'lacks CPU', field: /\.limits\.cpu$/ },
  {
    causes: ['autoscaler.at-maximum', 'workload.cpu-throttled', 'workload.cpu-saturated'],
    symptom: 'is overloaded',
    field: /^spec\.(?:replicas|maxReplicas)$/,
  },
  {
    causes: ['pod.local-storage-exceeded', 'pvc.filling-up'],
    symptom: 'runs out of space',
    field: /\.(?:limits\.ephemeral-storage|sizeLimit|requests\.storage)$/,
  },
  {
    causes: ['pod.insufficient-resources', 'pod.requests-exceed-nodes'],
    symptom: 'fits on no node',
    field: /\.resources\.requests\./,
    needsLess: true,
  },
  {
    causes: ['pod.probe-too-aggressive', 'pod.readiness-flapping'],
    symptom: 'needs more time for its probes',
    field: /Probe\.(?:timeoutSeconds|initialDelaySeconds|periodSeconds|failureThreshold)$/,
  },
  {
    causes: ['job.deadline-exceeded', 'cron.runs-missed'],
    symptom: 'misses its deadline',
    field: /\.(?:active|starting)DeadlineSeconds$/,
  },
  {
    causes: ['workload.quota-exceeded', 'quota.too-small'],
    symptom: 'has no room left',
    field: /^spec\.hard\./,
  },
];

/** Returns 1 for a value that rises and -1 for one that falls. Otherwise, or if a side is not a number, returns 0. */
function compare({ before, after }: Omit<FieldDiff, 'path'>): number {
  const [old, updated] = [parseQuantity(before), parseQuantity(after)];
  return old === undefined || updated === undefined ? 0 : Math.sign(Number(updated - old));
}

/** How the JVM and Node.js set the maximum heap. Each captures a number and its unit. */
const runtimeHeapOptions: [option: RegExp, defaultUnit: string][] = [
  [/(?:-Xmx|MaxHeapSize=)(\d{1,12})([kmg]?)/gi, ''],
  [/max[-_]old[-_]space[-_]size[= ](\d{1,12})()/gi, 'm'],
];
/** These also show in which direction the heap changes, but not its exact size. */
const heapOptions: typeof runtimeHeapOptions = [
  ...runtimeHeapOptions,
  [/MaxRAMPercentage=(\d{1,3})()/gi, ''],
  [/^(?!.{0,100}(?:min|init|new))[\w.-]{0,100}heap[\w.-]{0,20}=(\d{1,12})([kmg]?)i?b?$/gi, 'm'],
];

/** Lists the changed heap sizes as quantities. The last occurrence of an option counts, as it does for the JVM. */
const listHeapChanges = ({ containers }: Pick<WorkloadChange, 'containers'>, options = heapOptions): FieldDiff[] =>
  containers.flatMap(({ after: container, changedSettings }) =>
    options.map(([option, defaultUnit]) => {
      const [before, after] = (['before', 'after'] as const).map((side) => {
        const matches = changedSettings.flatMap((change) => [
          ...`${change.name}=${change[side] ?? ''}`.matchAll(option),
        ]);
        const [, amount, unit] = matches.at(-1) ?? [];
        const suffix = (unit || defaultUnit).toUpperCase();
        return amount && `${amount}${suffix && `${suffix}i`}`;
      });
      return { path: ['containers', { key: 'name', value: container.name }, 'maxHeap'], before, after };
    }),
  );

function checkAgainstFindings({ plan, findings, workloads }: PlanEffect, { before, after }: ObjectChange): Objection[] {
  const causes = findings
    .filter(({ object }) => toTargetKey(object) === toObjectKey(before))
    .map(({ cause }) => cause.id);
  const heaps = workloads
    .filter(({ workload }) => workload.object === before)
    .flatMap((change) => listHeapChanges(change));
  const changes = [...listValueChanges(before, after), ...heaps];
  // Another image may need less than the one that shows the symptom.
  const objectTo = changes.some(({ path }) => path.at(-1) === 'image') ? warn : adviseAgainst;
  return needs
    .filter((need) => [plan.pattern, ...causes].some((cause) => need.causes.includes(cause)))
    .flatMap(({ symptom, field, needsLess }) => {
      const moved = changes.filter(({ path }) => field.test(joinPath(path)));
      const wanted = needsLess ? -1 : 1;
      const wrong = moved.find((change) => compare(change) === -wanted);
      if (wrong === undefined) return [];
      const name = joinPath(wrong.path).replace(/^.*[cC]ontainers\.|^spec\./, '');
      return (moved.some((change) => compare(change) === wanted) ? warn : objectTo)(
        `${before.kind} ${before.metadata.name} ${symptom}, and the change ${needsLess ? 'raises' : 'lowers'} ${name} from ${wrong.before} to ${wrong.after}`,
      );
    });
}

/** Needs no finding, so it also covers runbooks and submitted plans. A pod can have another limit than its template. */
function checkAgainstKills({ cluster }: PlanEffect, change: WorkloadChange): Objection[] {
  const current = listCurrentPods(change);
  return change.containers.flatMap(({ before, after }) => {
    const [old, limit] = [before, after].map(({ resources }) => resources?.limits?.memory);
    if (limit === undefined || parseQuantity(old) === parseQuantity(limit)) return [];
    return change.pods
      .flatMap(listContainers)
      .filter(({ spec }) => spec.name === before.name)
      .filter(({ status }) => getRecentTermination(status, cluster.at)?.reason === 'OOMKilled')
      .flatMap(({ pod, spec }) => {
        const objectTo = spec.image === after.image ? adviseAgainst : warn;
        const killedAt = spec.resources?.limits?.memory;
        if (current.includes(pod) && compare({ before: old, after: limit }) < 0)
          return objectTo(
            `container ${spec.name} is OOMKilled, and the change lowers its limit from ${old} to ${limit}`,
          );
        return killedAt !== undefined && compare({ before: killedAt, after: limit }) <= 0
          ? objectTo(`container ${spec.name} was OOMKilled with a limit of ${killedAt}, and ${limit} is no higher`)
          : [];
      });
  });
}

/** Refuses a value that moves the wrong way. */
export const direction: SafetyRule = {
  id: 'direction',
  check(effect) {
    const kills = effect.workloads.flatMap((change) => checkAgainstKills(effect, change));
    const others = effect.objects.flatMap((change) => checkAgainstFindings(effect, change));
    return [...kills, ...others];
  },
};

/** Objects to a larger heap that does not fit in its container, unless an earlier revision had both values. */
export const heap: SafetyRule = {
  id: 'heap',
  check: ({ workloads }) =>
    workloads
      .flatMap(({ containers, restored }) => (restored ? [] : containers))
      .flatMap((container) => {
        const { name, resources } = container.after;
        const limit = resources?.limits?.memory;
        const memory = parseQuantity(limit);
        return listHeapChanges({ containers: [container] }, runtimeHeapOptions)
          .filter((change) => change.before === undefined || compare(change) > 0)
          .filter(({ after }) => memory && (parseQuantity(after) ?? 0n) >= memory)
          .flatMap(({ after }) =>
            adviseAgainst(
              `a heap of ${after} does not fit in the limit of ${limit}, so container ${name} is killed as the heap fills, and loses its running work`,
            ),
          );
      }),
};
