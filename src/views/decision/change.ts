import type { StepView } from '../../contracts/decision/steps.ts';
import { simulatedClusterId } from '../../contracts/deployment/simulation.ts';
import { listAllSteps, type Plan } from '../../contracts/remediation/plan.ts';
import { hasOnlyCommands, targetsCluster } from '../../contracts/remediation/step.ts';
import { addPeriod, formatCount } from '../../text/text.ts';
import { formatAwsLocation, formatResource } from '../common/resource.ts';
import { formatEffect } from '../gitops/source.ts';
import { getHost, hasVerification } from '../remediation/description.ts';
import { describeInput } from '../remediation/plan.ts';
import { describeSources } from '../remediation/value-source.ts';
import { listLastingChanges } from './lasting.ts';
import { getUserTask, isAboutUndo, userStepHeadings } from './request.ts';
import { type Change, type Entry, type PlanContext, type Readers, toEntries } from './section.ts';
import { shortenDiff } from './short-diff.ts';
import { describeSteps, hasOwnCommand, isAsking, isStale, withholdCommands } from './steps.ts';
import { deriveUndoDiff } from './undo-diff.ts';

/** What a plan changes, and who does so. */
export interface ChangeView {
  changes: Change[];
  /** Empty if the diff says all that they do. */
  steps: StepView[];
  /** A sentence for each value that the plan still needs. It then has no steps. */
  inputs: string[];
}

/** Describes what a plan changes. */
export function describeChange(context: PlanContext, readers: Readers): ChangeView {
  const { plan, kind, confirmation } = context;
  const isUser = readers === 'users';
  const steps = isAboutUndo(context) ? listUndoneSteps(context, readers) : listSteps(context, readers);
  // The output of a command can have a customer's data.
  const output = isUser ? context.previousOutput : undefined;
  // A checkpoint asks about one command, with the values that earlier steps have found.
  const checkpoint = isUser && kind === 'confirmation' && !isStale(context) ? confirmation?.command : undefined;
  const changes =
    checkpoint === undefined ? listChanges(context, readers, steps) : [{ label: 'Command', text: checkpoint }];
  // A diff that is cut can leave out a whole object.
  const mayHideStep = steps.length > 1 && changes.some(({ whole }) => whole?.isCut);
  const isToldByDiff =
    kind !== 'confirmation' &&
    !mayHideStep &&
    steps.every(({ isReference }) => isReference) &&
    (isAllInDiff(plan) || isToldByTitle(plan));
  return {
    changes: [
      ...(output ? [{ label: `Output of step ${output.step}`, text: output.text, isOutput: true }] : []),
      ...changes,
    ],
    steps: checkpoint !== undefined || isToldByDiff ? [] : steps,
    inputs: plan.inputs?.map((input) => `Needed from you: ${addPeriod(describeInput(input))}`) ?? [],
  };
}

/** Lists the steps of a plan. Only a user gets their commands. */
const listSteps = (context: PlanContext, readers: Readers): StepView[] =>
  readers === 'users' ? (context.steps ?? describeSteps(context)) : describeSteps(context).map(withholdCommands);

/** Lists the steps that are undone, last first. Once a rollback has run, no step is in effect, and all are listed. */
function listUndoneSteps(context: PlanContext, readers: Readers): StepView[] {
  const steps = listSteps(context, readers);
  if (context.userSteps) return steps;
  const undoable = steps.filter(({ number, hasUndo }) => hasUndo && number <= context.plan.steps.length);
  const undone = steps.some(({ hasRun }) => hasRun) ? undoable.filter(({ hasRun }) => hasRun) : undoable;
  return undone.map((step): StepView => ({ ...step, asked: 'rollback', template: undefined })).reverse();
}

/** Every write to a cluster has a diff. Another step, such as a redeployment or a pull request, can do more than its diff shows. */
export const isAllInDiff = ({ diff, steps }: Plan): boolean =>
  diff !== '' &&
  steps.every(
    ({ type, effect }) => (type === 'kubernetes.patch' || type === 'kubernetes.create') && effect !== 'lossy',
  );

/** Whether the only step of a plan would repeat its title. The risks say if it cannot be undone. */
const isToldByTitle = ({ title, diff, steps: [step, ...others], finalSteps = [] }: Plan): boolean =>
  diff !== '' && step?.title === title && step.effect !== 'lossy' && others.length + finalSteps.length === 0;

/** Lists what a plan runs besides its diff: its hosts, and for a message its runbook. */
export const describeScope = ({ plan }: PlanContext, readers: Readers): Entry[] => [
  ...toEntries('Host', listHosts(plan).join(', ')),
  ...(readers === 'users' ? [] : describeRunbook(plan)),
];

/** Says who runs a plan, if that is not Mendgate alone. */
export const describeRunner = (context: PlanContext, readers: Readers): Entry[] => [
  ...describeUserSteps(context, listSteps(context, readers), readers),
  ...(readers === 'users' ? describeSimulation(context) : []),
];

/** Lists the facts about a plan's target, which its title and diff have named already. */
export function describeTarget(context: PlanContext): Entry[] {
  const { plan } = context;
  const { target } = plan;
  const container = target.container === undefined ? '' : `, container ${target.container}`;
  return [
    ...listLocations(context),
    ...toEntries('Target', target.kind !== 'Runbook' && `${formatResource(target)}${container}`),
    ...toEntries('Values', !plan.inputs && !hasOnlyCommands(plan) && describeSources(plan.sources)),
    ...toEntries('Impact', describeImpact(plan)),
  ];
}

/** A message has no commands, so it names the reviewed version of the runbook and the values that are filled into it. */
function describeRunbook({ runbook, action }: Plan): Entry[] {
  if (runbook === undefined) return [];
  const values = Object.entries(action.params).map(([name, value]) => `${name} = ${JSON.stringify(value)}`);
  return [...toEntries('Runbook', `${runbook.name}, version ${runbook.version}`), ...toEntries('Parameters', values)];
}

/** Says what a user has to run, and why Mendgate does not run it. */
function describeUserSteps(context: PlanContext, steps: readonly StepView[], readers: Readers): Entry[] {
  const own = steps.filter(({ runBy, hasRun, asked }) => runBy === 'user' && (!hasRun || asked));
  if (!isAsking(context) || own.length === 0) return [];
  const { kind, userSteps } = context;
  const isInMendgate = readers !== 'users' && own.some(({ withheld }) => withheld !== undefined);
  const link = isInMendgate && 'Open it in Mendgate to get the command.';
  const notice = (label: string, ...sentences: (string | false)[]) =>
    toEntries(label, sentences.filter(Boolean).join(' '), { level: 'info' });
  if (userSteps?.direction === 'rollback') return notice('Undo, not applied', 'Run the undo yourself.', link);
  const reasons = [...new Set(own.flatMap(({ reason }) => reason ?? []))];
  const reason = reasons.length > 0 && `Mendgate does not run it, because ${reasons.join(', and because ')}.`;
  const check = hasVerification(context.plan) && 'Mendgate will check the result.';
  if (getUserTask(context) === 'read')
    return notice(
      userStepHeadings.read,
      'Run this yourself, and paste what it prints. The investigation then goes on.',
      link,
    );
  if (kind === 'suggestion') return notice(userStepHeadings.suggestion, 'Run this yourself.', check, reason, link);
  const numbers = (userSteps ? own.filter(({ asked }) => asked) : own).map(({ number }) => number);
  const names = `${numbers.length === 1 ? 'step' : 'steps'} ${numbers.join(', ')}`;
  if (userSteps) return notice(userStepHeadings.step, `Run ${names} yourself. The plan then continues.`, reason, link);
  return notice('Partly run by a user', `The plan will pause for a user to run ${names}.`, reason);
}

/** No `kubectl` reaches a simulated cluster, so only Mendgate can change it. */
function describeSimulation(context: PlanContext): Entry[] {
  const { cluster, kind, plan } = context;
  if (cluster !== simulatedClusterId || kind !== 'suggestion' || !isAsking(context) || plan.steps.some(hasOwnCommand))
    return [];
  const text =
    'This cluster is simulated. To see the fix work, set the autonomy mode to "supervised", and investigate again.';
  return toEntries('Demo', text, { level: 'info' });
}

/** Names the cluster or AWS account and the hosts of a plan, in one line. Empty if none is known. */
export const formatPlanLocation = (context: PlanContext): string =>
  [...listLocations(context).flatMap(({ lines }) => lines), ...listHosts(context.plan)].join(', ');

function listLocations({ plan, cluster }: PlanContext): Entry[] {
  const account = formatAwsLocation(plan.target);
  return [
    ...toEntries('Cluster', (account === undefined || plan.steps.some(targetsCluster)) && cluster),
    ...toEntries('Account', account),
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

function listChanges(context: PlanContext, readers: Readers, steps: readonly StepView[]): Change[] {
  const { plan, maxDiffLines } = context;
  if (isAboutUndo(context)) {
    const positions = steps.map(({ number }) => number - 1);
    const diffParts = deriveUndoDiff(plan, positions);
    const diff = diffParts.flatMap(({ object = [], lines }) => [object, lines].flat()).join('\n');
    return describeDiff({ ...plan, diff, diffParts }, maxDiffLines);
  }
  const showsCommands = readers === 'users' && !isStale(context);
  const atSource = showsCommands ? plan.reverses?.command : undefined;
  const effects = plan.steps.flatMap((step) => (step.type === 'git.change' && step.effects) || []);
  const incidental = effects.filter(({ isIncidental }) => isIncidental).map(formatEffect);
  const others = effects.filter(({ isIncidental }) => !isIncidental).map(formatEffect);
  return [
    // The diff does not reveal these effects.
    { label: 'Other effects', text: others.join('\n') },
    ...describeDiff(plan, maxDiffLines),
    { label: 'Follows from the change', text: incidental.join('\n') },
    { label: 'To undo it at the source', text: atSource ?? '' },
    ...listLastingChanges(context, showsCommands && (context.unacknowledged ?? context.objections ?? []).length === 0),
  ].filter(({ text }) => text !== '');
}

function describeDiff(plan: Plan, maxLines: number | undefined): Change[] {
  const { diffParts = [{ step: 0, lines: plan.diff.trimEnd().split('\n') }] } = plan;
  const { text, isCut } = shortenDiff(diffParts, plan, maxLines);
  const whole = text === plan.diff.trimEnd() ? undefined : { text: plan.diff, isCut };
  return text === '' ? [] : [{ label: 'Diff', text, isDiff: true, ...(whole && { whole }) }];
}
