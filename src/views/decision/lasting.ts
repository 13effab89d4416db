// Says whether a fix will survive the next deployment, and what keeps it.

import type { Deployer, Overwrite, UndeclaredStep } from '../../contracts/remediation/deployer.ts';
import { listAllSteps, type Plan } from '../../contracts/remediation/plan.ts';
import { isUserStep } from '../../contracts/remediation/step.ts';
import { capitalize, toSentence } from '../../text/text.ts';
import { formatFieldPath } from '../changes/change.ts';
import { renderHelmChange } from '../commands/helm.ts';
import { getCommandLocation } from '../commands/location.ts';
import { formatKind } from '../common/resource.ts';
import { formatEffect } from '../gitops/source.ts';
import { nameDeployer } from '../remediation/deployer.ts';
import { type Change, type Entry, type PlanContext, toEntries } from './section.ts';

const maxChanges = 3;

const sources: Record<Deployer['tool'], string> = {
  helm: 'its values or chart',
  kubectl: 'your manifests',
  cloudformation: "the stack's source",
  terraform: 'your Terraform configuration',
  gitops: 'Git',
};

/** Lists what the next deployment does to a fix. Empty if nothing deploys its targets, or the fix is made in Git. */
export function describeLasting(plan: Plan): Entry[] {
  const { kept = [], temporary = [] } = Object.groupBy(plan.overwrittenBy ?? [], (overwrite) =>
    opensPullRequest(plan, overwrite) ? 'kept' : 'temporary',
  );
  const describeKept = ({ deployer }: Overwrite) =>
    `Once the fix has helped, Mendgate opens a pull request. Merge it, or ${nameNextRun(deployer)} can undo the fix.`;
  const inRelease = plan.steps.some((step) => step.type === 'git.change' && step.helm);
  const releaseNote = 'The release keeps the fix. If a pipeline deploys it from files, change those too.';
  const stopgaps = new Set(plan.steps.flatMap((step) => (step.temporary ? toSentence(step.temporary) : [])));
  return [
    ...toEntries('Only a stopgap', [...stopgaps], { level: 'info' }),
    ...toEntries(
      'Temporary fix',
      temporary.map((overwrite) => describeTemporary(plan, overwrite)),
      { level: 'warning' },
    ),
    ...toEntries('Next deployment', [...kept.map(describeKept), inRelease && releaseNote], { level: 'info' }),
  ];
}

function opensPullRequest(plan: Plan, { keptBy = -1 }: Overwrite): boolean {
  const step = listAllSteps(plan)[keptBy];
  return step !== undefined && !isUserStep(step);
}

const nameNextRun = (deployer: Deployer): string =>
  `the next ${deployer.tool === 'kubectl' ? '' : 'deployment of '}${nameDeployer(deployer)}`;

function describeTemporary(plan: Plan, { deployer, steps, helm, editProblem }: Overwrite): string {
  const changes = steps.flatMap((step) => toInstruction(plan, step));
  const more = changes.length > maxChanges ? ', and the rest of the diff' : '';
  const remedy = helm
    ? `${helm.change.upgrade ? 'upgrade' : 'roll back'} the release with the plan's helm command`
    : `in ${sources[deployer.tool]}, ${changes.slice(0, maxChanges).join(', ')}${more}`;
  const problem = editProblem && !helm ? ` Mendgate opens no pull request, because ${editProblem}.` : '';
  return `${capitalize(nameNextRun(deployer))} can undo it. To keep it, ${remedy}.${problem}`;
}

/** The diff has every field, so only a single one is named. */
function toInstruction({ steps }: Plan, { position, fields }: UndeclaredStep): string[] {
  const step = steps[position];
  if (step === undefined) return [];
  const name = `${formatKind(step.ref.kind)} ${step.ref.name}`;
  if (step.type === 'kubernetes.create') return [`add ${name}`];
  if (step.type === 'kubernetes.delete') return [`remove ${name}`];
  const [field, ...others] = fields;
  return [
    field && others.length === 0 ? `change ${formatFieldPath(field)} of ${name}` : `change ${name} as in the diff`,
  ];
}

/** Lists what a user runs or reviews so that a fix lasts. Only a signed-in user gets a command. */
export function listLastingChanges(context: PlanContext, showsCommands: boolean): Change[] {
  const { overwrittenBy = [], finalSteps = [] } = context.plan;
  const commands = overwrittenBy.flatMap(({ helm }) =>
    helm && showsCommands ? renderHelmChange(helm.change, 'forward', getCommandLocation(context)) : [],
  );
  const pullRequests = finalSteps.filter((step) => step.type === 'git.keep');
  return [
    ...commands.map((text) => ({ label: 'To keep the fix, run this after it', text })),
    ...pullRequests.flatMap(({ pullRequest, fileDiff, effects = [] }) => [
      { label: `To keep the fix in ${pullRequest.repository}`, text: fileDiff.trimEnd() },
      { label: 'Other effects of that edit', text: effects.map(formatEffect).join('\n') },
    ]),
  ];
}
