import { formatAwsLocation, formatResource } from '../common/resource.ts';
import { formatCount } from '../common/text.ts';
import { formatEffect } from '../gitops/source.ts';
import { getHost } from '../remediation/description.ts';
import { describeSteps, listAllSteps, needsManualCommit, type Plan } from '../remediation/plan.ts';
import { targetsCluster } from '../remediation/step.ts';
import { describeSources } from '../remediation/value-source.ts';
import { type Change, type Entry, type PlanContext, type Readers, type Section, toEntries } from './section.ts';

/** Describes where a plan runs and what it changes there. */
export function describeChange(context: PlanContext, readers: Readers): Omit<Section, 'id' | 'heading'> {
  const { plan } = context;
  const { target } = plan;
  const container = target.container === undefined ? '' : `, container ${target.container}`;
  // The output of a command can have a customer's data.
  const output = readers === 'users' ? context.previousOutput : undefined;
  return {
    entries: [
      ...listLocations(context),
      ...toEntries('Target', target.kind !== 'Runbook' && `${formatResource(target)}${container}`),
      ...toEntries('Values', !plan.inputs && describeSources(plan.sources)),
      ...toEntries('Impact', describeImpact(plan)),
    ],
    steps: describeSteps(plan),
    changes: [
      ...(output ? [{ label: `Output of step ${output.step}`, text: output.text, isOutput: true }] : []),
      ...listChanges(context),
    ],
  };
}

/** Lists the cluster, the AWS account and the hosts of a plan. */
export function listLocations({ plan, cluster }: PlanContext): Entry[] {
  const account = formatAwsLocation(plan.target);
  return [
    ...toEntries('Cluster', (account === undefined || plan.steps.some(targetsCluster)) && cluster),
    ...toEntries('Account', account),
    ...toEntries('Host', listHosts(plan).join(', ')),
  ];
}

function listHosts(plan: Plan): string[] {
  const steps = listAllSteps(plan);
  const list = (direction: 'forward' | 'rollback') => new Set(steps.flatMap((step) => getHost(step, direction) ?? []));
  const hosts = list('forward');
  const rollbackOnly = [...list('rollback')].filter((host) => !hosts.has(host));
  return [...hosts, ...rollbackOnly.map((host) => `${host} (rollback)`)];
}

function describeImpact({ blastRadius: { workloads, replicas, services }, steps, runbook }: Plan): string {
  // Other plans count connections or instances in these fields.
  const countsPods = runbook === undefined && steps.some(targetsCluster);
  const parts = [
    countsPods && workloads > 0 && formatCount(workloads, 'workload'),
    countsPods && replicas > 0 && formatCount(replicas, 'replica'),
    services.length > 0 && `service ${services.join(', ')}`,
  ];
  return parts.filter(Boolean).join(', ');
}

function listChanges({ plan, kind, confirmation }: PlanContext): Change[] {
  if (kind === 'confirmation' && confirmation?.command !== undefined)
    return [{ label: 'Command', text: confirmation.command, hasSteps: true }];
  const effects = plan.steps.flatMap((step) => (step.type === 'git.change' && step.effects) || []);
  const incidental = effects.filter(({ isIncidental }) => isIncidental).map(formatEffect);
  const others = effects.filter(({ isIncidental }) => !isIncidental).map(formatEffect);
  return [
    // An email shows only the first lines, and the diff does not reveal these effects.
    { label: 'Other effects', text: others.join('\n') },
    { label: 'Diff', text: plan.diff, isDiff: true },
    { label: 'Follows from the change', text: incidental.join('\n') },
    { label: 'Commands', text: plan.runbook ? plan.preview : '', hasSteps: true },
    { label: 'To undo it at the source', text: plan.reverses?.command ?? '' },
    { label: 'Patch to commit', text: !plan.runbook && needsManualCommit(plan) ? plan.preview : '' },
  ].filter(({ text }) => text !== '');
}
