import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { RecommendedActionId } from '../../../../views/diagnosis/recommended-actions.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { ageSeconds, listContainers, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Grade } from '../../../evidence/finding.ts';
import { createFinding, type Evidence, type Recommendation } from '../../../evidence/finding.ts';
import type { UnknownResult } from '../../../evidence/types.ts';
import { type Cause, defineCause, type WithFixes, type WithWording } from '../cause.ts';
import { askFor } from '../fix.ts';
import { moveFailingPods } from '../fixes/nodes.ts';
import { askForCommand } from '../fixes/settings.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import { findShellError, findStartError } from './start-errors.ts';

const facts = { name: z.string().optional(), container: z.string() };

/** Maps a container start error from the kubelet or runtime to a cause and its recommendations. */
export interface StartErrorRule extends WithWording<typeof facts>, WithFixes<typeof facts> {
  id: `pod.${string}`;
  /** The `name` capture group becomes a fact, so it must be stable across retries. */
  pattern: RegExp;
  confidence: Grade;
  /** A finding on the node, if there is one, is the root cause. */
  mayBeNodeProblem?: true;
  /** Minimum pod age, for errors that often resolve without intervention. */
  graceSeconds?: number;
  /** An entrypoint shell can also report this error. */
  includesShellErrors?: true;
  recommendations: readonly RecommendedActionId[];
  recommend(name: string | undefined, podContainer: PodContainer): Recommendation[];
}

/** Tried in order. The first match wins. */
const startErrorRules: readonly StartErrorRule[] = [
  {
    id: 'pod.run-as-user-invalid',
    title: 'Image user conflicts with runAsNonRoot or runAsUser',
    summary: 'cannot start because the user of its image does not fit its security context',
    pattern:
      /runAsNonRoot|breaks non-root policy|non-numeric user \((?<name>[^)]{1,100})\)|unable to find (?:user|group) (?<name2>[^\s:]{1,100})/i,
    confidence: 'confirmed',
    recommendations: ['workload.set-security-context', 'workload.set-image'],
    recommend: (_, { spec }) => [
      {
        id: 'workload.set-security-context',
        message: `Set runAsUser of ${spec.name} to a non-zero UID that the image supports`,
      },
      { id: 'workload.set-image', message: 'Use an image with a numeric, non-zero USER; keep runAsNonRoot' },
    ],
    producedBy: ['securityContext', 'image', ...templateFields.volumes],
    fixes: [
      {
        action: 'workload.set-security-context',
        derive: onWorkload(({ container: { name } }) =>
          askFor(
            { container: name },
            {
              name: 'runAsUser',
              type: 'integer',
              description: `A non-root user ID that the image of ${name} supports`,
            },
          ),
        ),
      },
    ],
  },
  {
    id: 'pod.arguments-too-long',
    title: 'Environment and argument list too long',
    summary: 'cannot start because its variables and arguments are too long',
    includesShellErrors: true,
    pattern: /argument list too long|\bE2BIG\b/i,
    confidence: 'confirmed',
    recommendations: ['workload.set-env', 'workload.set-command'],
    recommend: (_, { spec }) => [
      {
        id: 'workload.set-env',
        message: `Set enableServiceLinks to false, since each Service in the namespace adds variables to ${spec.name}; mount large values as files`,
      },
    ],
    producedBy: templateFields.application,
  },
  {
    id: 'pod.command-not-found',
    title: 'Command or script not found or not executable',
    summary: 'cannot start because a command or script is missing or not executable',
    describe: ({ name }) => ({
      title: named`${name} is missing or not executable`,
      summary: named`cannot start because it cannot run ${name}`,
    }),
    includesShellErrors: true,
    pattern:
      /exec: \\?"(?<name>[^"\\]{1,300})\\?": (?:executable file not found|stat |permission denied|is a directory|no such file|not a directory)|executable file `(?<name2>[^`]{1,300})` not found|exec (?<name3>\/\S{1,300}): (?:no such file|permission denied)|no command specified|chdir to cwd \(\\?"(?<name4>[^"\\]{1,300})|open executable/i,
    confidence: 'confirmed',
    recommendations: ['workload.set-command', 'workload.roll-back', 'workload.set-image'],
    recommend: (name, { spec }) => [
      {
        id: 'workload.set-command',
        message:
          name === undefined
            ? `Set a command for ${spec.name} that exists in its image`
            : `Correct ${name} in the command of ${spec.name}: it is missing from the image or not executable`,
      },
    ],
    producedBy: templateFields.application,
    fixes: [askForCommand],
  },
  {
    id: 'pod.runtime-stuck',
    title: 'CreateContainerError: container runtime is unresponsive',
    summary: 'cannot start because the container runtime does not respond',
    pattern:
      /is reserved for|context deadline exceeded|failed to reserve container name|container runtime is (?:down|not ready)/i,
    confidence: 'likely',
    mayBeNodeProblem: true,
    graceSeconds: 120,
    recommendations: ['pod.delete', 'node.cordon', 'escalate'],
    recommend: (_, { pod }) => [
      {
        id: 'pod.delete',
        message: `Delete pod ${pod.metadata.name} so that it is recreated`,
        params: { pods: [pod.metadata.name] },
      },
      {
        id: 'node.cordon',
        message: `If new pods also hang, cordon ${pod.spec.nodeName ?? 'the node'} and restart its container runtime`,
      },
    ],
    fixes: [moveFailingPods],
  },
];

/** Causes for containers whose process never starts, one per rule. */
export const startErrorCauses: readonly Cause[] = startErrorRules.map(defineRuleCause);

/** A shell may report a missing command by exit code only. That case falls back to the last of these rules. */
const shellRules = startErrorRules.filter((rule) => rule.includesShellErrors);
const findShellRule = (text: string) => shellRules.find(({ pattern }) => pattern.test(text)) ?? shellRules.at(-1);

function defineRuleCause(rule: StartErrorRule): Cause {
  return defineCause({
    id: rule.id,
    title: rule.title,
    summary: rule.summary,
    describe: rule.describe,
    kinds: workloadKinds,
    requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
    facts,
    producedBy: rule.producedBy,
    fixes: rule.fixes,
    recommendations: rule.recommendations,
    detect: forWorkload((cluster, view) => {
      let gap: UnknownResult | undefined;
      const isPastGracePeriod = ({ pod }: PodContainer) =>
        (ageSeconds(pod.status?.startTime, cluster.at) ?? Number.POSITIVE_INFINITY) >= (rule.graceSeconds ?? 0);
      const matching: { podContainer: PodContainer; line: Evidence; name: string | undefined }[] = [];
      for (const podContainer of view.problems.flatMap(({ pod }) => listContainers(pod))) {
        const startError = findStartError(cluster, podContainer);
        const shellError =
          startError === undefined && rule.includesShellErrors
            ? findShellError(cluster, view, podContainer)
            : undefined;
        if (shellError !== undefined && findShellRule(shellError.text) === rule)
          matching.push({ podContainer, line: shellError.line, name: shellError.name });
        if (startError === undefined) continue;
        if ('is' in startError) gap ??= startError;
        else if (
          startErrorRules.find(({ pattern }) => pattern.test(startError.text)) === rule &&
          isPastGracePeriod(podContainer)
        )
          matching.push({
            podContainer,
            line: startError.line,
            name: getCapturedName(rule.pattern.exec(startError.text)),
          });
      }
      const [first] = matching;
      if (first === undefined) return gap ?? { is: 'healthy' };
      const { podContainer, line, name } = first;
      const affected = matching.filter((item) => item.podContainer.spec.name === podContainer.spec.name);
      const summary =
        affected.length > 1
          ? [{ from: citeObject(podContainer.pod), message: `${affected.length} pods report the same error` }]
          : [];
      return createFinding({
        view,
        container: podContainer.spec.name,
        confidence: rule.confidence,
        evidence: [line, ...summary],
        facts: { container: podContainer.spec.name, name },
        recommendations: [...rule.recommend(name, podContainer), ...recommendRollback(rule, view, podContainer)],
        pods: affected.map((item) => item.podContainer.pod),
        ...(rule.mayBeNodeProblem && {
          causedBy: [...new Set(affected.flatMap((item) => item.podContainer.pod.spec.nodeName ?? []))].map((node) => ({
            kind: 'Node',
            name: node,
          })),
        }),
      });
    }),
  });
}

/** Each alternative in a pattern has its own group (`name`, `name2`, ...). Returns the one that matched. */
const getCapturedName = (match: RegExpExecArray | null): string | undefined =>
  Object.values(match?.groups ?? {}).find((item) => item !== undefined);

/** Recommends a rollback only if the last working revision has a different image, command or arguments. */
function recommendRollback(rule: StartErrorRule, view: WorkloadView, { spec }: PodContainer): Recommendation[] {
  const lastGood = findLastGoodRevision(view.earlier);
  if (lastGood === undefined || !rule.recommendations.includes('workload.roll-back')) return [];
  const [previous, current] = [findContainer(lastGood.template, spec.name), findContainer(view.template, spec.name)];
  const serializeEntrypoint = (item: typeof previous) => JSON.stringify([item?.image, item?.command, item?.args]);
  if (serializeEntrypoint(previous) === serializeEntrypoint(current)) return [];
  return [
    { id: 'workload.roll-back', message: `Roll back to revision ${lastGood.number}, which started successfully` },
  ];
}
