import * as z from 'zod';
import type { Container } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { parseQuantity, quantityToNumber } from '../../../../shared/kubernetes/quantity.ts';
import type { RecommendedActionId } from '../../../../views/diagnosis/recommended-actions.ts';
import { listItems } from '../../../actions/workloads/workload.ts';
import { listEnvSources } from '../../../evidence/cluster/configuration/environment.ts';
import { isForkFailure } from '../../../evidence/cluster/nodes/fork-failures.ts';
import { findLoggedFailure, type LoggedFailure } from '../../../evidence/cluster/pods/logged-failure.ts';
import { findMount, type Mount } from '../../../evidence/cluster/pods/mounts.ts';
import { mergeSecurityContexts } from '../../../evidence/cluster/pods/pod-state.ts';
import { findFullPvc, isSharedMemoryError } from '../../../evidence/cluster/storage/disk-full.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Recommendation } from '../../../evidence/finding.ts';
import type { LogSignalKind } from '../../../evidence/logs/signal.ts';
import { listOngoingSignals } from '../../../evidence/logs/workload-signals.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { RankingHints, WithFixes, WithWording } from '../cause.ts';
import { findSubjectView } from '../fixes/objects.ts';
import { restartPods, stopOldPodFirst } from '../fixes/rollouts.ts';
import { askForCommand } from '../fixes/settings.ts';
import { onWorkload, type WorkloadContext } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import { findUnavailableInjectors } from './sidecar-injection.ts';

/** A logged failure with its workload, container spec and the volume mount involved, if any. */
export interface ApplicationErrorContext extends LoggedFailure {
  view: WorkloadView;
  spec: Container;
  mount: Mount | undefined;
  /** The environment variable that the error names. */
  variable: string | undefined;
}
/** Builds the context for a logged failure, resolving paths in the log line to a volume mount. */
export function buildErrorContext(
  failure: LoggedFailure,
  view: WorkloadView,
  spec: Container,
): ApplicationErrorContext {
  const paths = [failure.signal.path ?? '', ...failure.signal.line.matchAll(/(?<![\w/:.])\/[\w./@+-]{1,200}/g)].map(
    String,
  );
  const mounts = paths.flatMap((path) => findMount(view.template, spec, path) ?? []);
  return { ...failure, view, spec, mount: mounts[0], variable: findNamedVariable(failure.signal.line, spec) };
}

/** The names that `envFrom` sets are not in the template, so there a word is taken for one if it is spelled like one. */
function findNamedVariable(line: string, spec: Container): string | undefined {
  const words = line.match(/\b[A-Z][A-Z\d]{0,30}(?:_[A-Z\d]{1,30}){1,8}\b/g) ?? [];
  const own = words.find((word) => spec.env?.some(({ name }) => name === word));
  return own ?? (words.length === 1 && listEnvSources(spec).length > 0 ? words[0] : undefined);
}

/** The container, and what the error names if that is stable. */
export const applicationErrorFacts = {
  container: z.string(),
  path: z.string().optional(),
  name: z.string().optional(),
  port: z.number().optional(),
  /** The variable of the container that an error about its configuration names. */
  setting: z.string().optional(),
};

/** Maps a kind of log signal to a cause and its recommendations. */
export interface ApplicationErrorRule
  extends WithWording<typeof applicationErrorFacts>,
    WithFixes<typeof applicationErrorFacts> {
  id: `pod.${string}`;
  signal: LogSignalKind;
  ranking?: RankingHints;
  recommendations: readonly RecommendedActionId[];
  recommend(context: ApplicationErrorContext): Recommendation[];
  /** Objects whose own findings, if any, would explain this error. */
  findRootCauses?(context: ApplicationErrorContext, cluster: ClusterState): Target[];
}

const getDirectory = (path: string): string => path.replace(/\/[^/]{0,300}$/, '') || '/';

/** Causes that are visible only in application logs. */
export const applicationErrorRules: readonly ApplicationErrorRule[] = [
  {
    id: 'pod.flag-unknown',
    title: 'Unknown command-line option or subcommand',
    summary: 'is started with an option or subcommand that it does not know',
    describe: ({ name }) => ({
      title: named`Unknown option or subcommand ${name}`,
      summary: named`is started with ${name}, which it does not know`,
    }),
    signal: 'flag-unknown',
    recommendations: ['workload.set-command', 'workload.roll-back'],
    recommend: ({ spec, signal }) => [
      {
        id: 'workload.set-command',
        message: `Remove or correct ${signal.name ?? 'the option'} in the arguments of ${spec.name}`,
      },
    ],
    producedBy: templateFields.application,
    fixes: [askForCommand],
  },
  {
    id: 'pod.library-missing',
    title: 'Required library or module is missing from the image',
    summary: 'fails because its image lacks a library or module',
    describe: ({ name }) => ({
      title: named`Library or module ${name} is missing`,
      summary: named`fails because its image lacks ${name}`,
    }),
    signal: 'library-missing',
    ranking: { affectsEveryPod: true },
    recommendations: ['workload.roll-back', 'workload.set-image'],
    recommend: ({ spec, signal }) => [
      {
        id: 'workload.set-image',
        message: `Use an image for ${spec.name} that includes ${signal.name ?? 'the missing library'}`,
      },
    ],
    producedBy: templateFields.application,
  },
  {
    id: 'pod.file-system-read-only',
    title: 'Application writes to a read-only file system',
    summary: 'fails because it writes to a read-only file system',
    describe: ({ path }) => ({
      title: named`${path} is read-only`,
      summary: named`fails because it writes to ${path}, which is on a read-only file system`,
    }),
    signal: 'file-system-read-only',
    ranking: { affectsEveryPod: true },
    recommendations: ['workload.set-volumes', 'workload.set-security-context'],
    recommend: ({ spec, signal, mount }) => [
      mount?.readOnly
        ? {
            id: 'workload.set-volumes',
            message: `Mount ${mount.volume} at ${mount.path} as writable, or configure ${spec.name} to write elsewhere`,
          }
        : {
            id: 'workload.set-volumes',
            message: `Mount an emptyDir at ${signal.path === undefined ? `the directory that ${spec.name} writes to` : getDirectory(signal.path)}`,
          },
    ],
    producedBy: ['securityContext', 'image', ...templateFields.volumes],
    fixes: [
      {
        action: 'workload.set-volumes',
        derive: onWorkload((context) => {
          const mountPath = scratchDirectory.exec(context.facts.path ?? '')?.[0];
          if (mountPath === undefined || findPathMount(context) !== undefined) return undefined;
          const volume = `scratch${mountPath.toLowerCase().replaceAll(/[^a-z0-9]/g, '-')}`.slice(0, 63);
          return {
            params: { volume, container: context.container.name, mountPath },
            source: 'state',
            reason: 'The application writes temporary files there. The root file system stays read-only.',
          };
        }),
      },
    ],
  },
  {
    id: 'pod.data-locked',
    title: 'Data is locked by another instance',
    summary: 'cannot open its data, which another instance has locked',
    describe: ({ path }) => ({
      title: named`${path} is locked by another instance`,
      summary: named`cannot open ${path}, which another instance has locked`,
    }),
    signal: 'data-locked',
    recommendations: ['workload.set-strategy', 'pod.delete', 'escalate'],
    recommend: ({ view: { kind, object }, podContainer }) => [
      ...(kind === 'Deployment' && (object.spec.strategy as { type?: unknown } | undefined)?.type !== 'Recreate'
        ? [
            {
              id: 'workload.set-strategy',
              message: 'Use strategy Recreate with one replica: the old pod keeps the lock until it exits',
            } as const,
          ]
        : []),
      {
        id: 'escalate',
        message: `Confirm that no other pod uses the volume of ${podContainer.pod.metadata.name}, then remove the stale lock left by an unclean shutdown`,
      },
    ],
    fixes: [stopOldPodFirst],
  },
  {
    id: 'pod.data-corrupted',
    title: 'Application data is corrupted',
    summary: 'fails because its data is corrupted',
    signal: 'data-damaged',
    recommendations: ['escalate'],
    recommend: ({ podContainer: { pod }, mount }) => [
      {
        id: 'escalate',
        message: `Back up ${mount?.volume ?? `the volume of ${pod.metadata.name}`} first, then repair it with the application's tools or restore it from a replica or backup`,
      },
    ],
  },
  {
    id: 'pod.disk-full',
    title: 'No space left on device',
    summary: 'has run out of disk space',
    describe: ({ path }) => ({ summary: named`has no disk space left for ${path}` }),
    signal: 'disk-full',
    ranking: { explains: ['database.no-leader', 'database.read-only'] },
    recommendations: ['pvc.expand', 'workload.set-volumes', 'escalate'],
    recommend: ({ spec, mount, podContainer, signal }) => [
      isSharedMemoryError(signal.line)
        ? {
            id: 'workload.set-volumes',
            message: `Mount an emptyDir with medium Memory at /dev/shm in ${spec.name}: the default size is 64 MB`,
          }
        : mount?.source === 'persistentVolumeClaim' || mount?.source === 'ephemeral'
          ? {
              id: 'pvc.expand',
              message: `Expand or clean up volume ${mount.volume} (PVC ${mount.sourceName ?? mount.volume})`,
            }
          : mount?.source === 'emptyDir'
            ? { id: 'workload.set-volumes', message: `Raise sizeLimit of ${mount.volume}, or clean it up` }
            : {
                id: 'escalate',
                message: `Check the usage of the disk that ${spec.name} writes to on ${podContainer.pod.spec.nodeName ?? 'its node'}`,
              },
    ],
    findRootCauses({ view: { namespace }, signal, podContainer, spec }) {
      if (isSharedMemoryError(signal.line)) return [];
      const pvc = findFullPvc(podContainer.pod, spec, signal);
      if (pvc !== undefined)
        return [{ kind: 'PersistentVolumeClaim', ...(namespace !== undefined && { namespace }), name: pvc }];
      return podContainer.pod.spec.nodeName === undefined
        ? []
        : [{ kind: 'Node', name: podContainer.pod.spec.nodeName }];
    },
    fixes: [
      {
        action: 'workload.restart',
        derive: onWorkload((context) => {
          const { template, container } = context;
          // The error rarely names a path, so no other volume may be writable.
          const mounts = listItems(container.volumeMounts)
            .flatMap(({ mountPath }) => findMount(template, container, String(mountPath)) ?? [])
            .filter(
              ({ readOnly, source }) => !readOnly && !/^(?:configMap|secret|projected|downwardAPI)$/.test(source),
            );
          const isLimited = (name: string) =>
            listItems(template.spec.volumes).some((item) => item.name === name && asRecord(item.emptyDir).sizeLimit);
          return mounts.length > 0 && mounts.every(({ volume }) => isLimited(volume))
            ? restartPods(context, 'New pods start with empty volumes, which may fill up again.')
            : undefined;
        }),
      },
    ],
  },
  {
    id: 'pod.handles-exhausted',
    title: 'File descriptor, thread or process limit reached',
    summary: 'has reached its limit of open files, threads or processes',
    signal: 'too-many-files',
    recommendations: ['workload.restart', 'escalate'],
    recommend: ({ spec }) => [
      { id: 'workload.restart', message: 'Restart the workload as a temporary fix' },
      { id: 'escalate', message: `Raise the container runtime's limits on the node, or find the leak in ${spec.name}` },
    ],
    findRootCauses: ({ signal, podContainer: { pod } }) =>
      isForkFailure(signal.line) && pod.spec.nodeName !== undefined ? [{ kind: 'Node', name: pod.spec.nodeName }] : [],
    fixes: [
      {
        action: 'workload.restart',
        derive: onWorkload((context) =>
          restartPods(context, 'New pods start without the leaked handles. The leak itself remains.'),
        ),
      },
    ],
  },
  {
    id: 'pod.heap-exhausted',
    title: 'Application heap is exhausted',
    summary: 'has run out of heap memory',
    signal: 'out-of-memory',
    recommendations: ['workload.set-env', 'workload.set-resources'],
    recommend: ({ spec }) => [
      {
        id: 'workload.set-env',
        message: `Raise the limit that the runtime of ${spec.name} sets on its own memory, such as its heap size, and keep it below the memory limit of the container`,
      },
      { id: 'workload.set-resources', message: `Raise the memory limit of ${spec.name} accordingly` },
    ],
    producedBy: templateFields.application,
    fixes: [
      {
        action: 'workload.set-env',
        derive: onWorkload((context) => {
          const { container } = context;
          const view = findSubjectView(context);
          const signal =
            view &&
            (findLoggedFailure(context.cluster, view).failure?.signal ??
              listOngoingSignals(context.cluster, view, ['out-of-memory'])[0]);
          // Errors about metaspace, threads or direct buffers are not about the heap.
          if (!/Java heap space|GC overhead limit|JavaScript heap/.test(signal?.line ?? '')) return undefined;
          const [match, other] = JSON.stringify([container.env, container.command, container.args]).matchAll(
            heapOption,
          );
          if (match === undefined || other !== undefined) return undefined;
          const [option, flag, size, unit = ''] = match;
          const variable = container.env?.find(({ value }) => value?.includes(option));
          const doubledMib = 2 * Number(size) * (unit.toLowerCase() === 'g' ? 1024 : 1);
          const limitMib = quantityToNumber(parseQuantity(container.resources?.limits?.memory) ?? 0n) / 2 ** 20;
          if (variable === undefined || doubledMib > limitMib * maxHeapShare) return undefined;
          return {
            params: {
              container: container.name,
              name: variable.name,
              replace: option,
              value: `${flag}${2 * Number(size)}${unit}`,
            },
            source: 'estimate',
            reason: 'Twice the heap fits in the memory limit. If the application leaks memory, this only buys time.',
          };
        }),
      },
    ],
  },
  {
    id: 'pod.permission-denied',
    title: 'Permission denied on a file, directory or port',
    summary: 'is denied access to a file, directory or port',
    describe: ({ path, port }) => ({
      title: named`Permission denied on ${path}` ?? named`Permission denied on port ${port}`,
      summary: named`is denied access to ${path}` ?? named`may not listen on port ${port}`,
    }),
    signal: 'permission-denied',
    ranking: { affectsEveryPod: true },
    recommendations: ['workload.set-security-context', 'workload.set-volumes'],
    recommend({ spec, signal, mount }) {
      const message =
        signal.port !== undefined
          ? `Configure ${spec.name} to listen on a port above 1023, or add the NET_BIND_SERVICE capability`
          : mount !== undefined
            ? `Set fsGroup to a group of the user that ${spec.name} runs as, so that it can access ${mount.volume} at ${mount.path}`
            : `Run ${spec.name} as the user that its image was built for`;
      return [{ id: 'workload.set-security-context', message }];
    },
    producedBy: ['securityContext', 'image', ...templateFields.volumes],
    fixes: [
      {
        action: 'workload.set-security-context',
        derive: onWorkload((context) => {
          const { template, container } = context;
          const mount = findPathMount(context);
          const volume = listItems(template.spec.volumes).find(({ name }) => name === mount?.name);
          const { runAsUser, runAsGroup, fsGroup } = mergeSecurityContexts(template, container);
          const group = runAsGroup || runAsUser;
          // The kubelet does not change the ownership of hostPath and NFS volumes.
          if (
            mount === undefined ||
            mount.readOnly ||
            volume?.hostPath ||
            volume?.nfs ||
            fsGroup !== undefined ||
            typeof group !== 'number'
          )
            return undefined;
          return {
            params: { fsGroup: group },
            source: 'state',
            reason: `The kubelet then gives this group access to volume ${mount.name}. A rollback does not restore file ownership.`,
          };
        }),
      },
    ],
  },
  {
    id: 'pod.file-missing',
    title: 'Required file not found',
    summary: 'cannot find a file that it needs',
    describe: ({ path }) => ({
      title: named`File ${path} is missing`,
      summary: named`fails because it cannot find ${path}`,
    }),
    signal: 'file-missing',
    ranking: { affectsEveryPod: true },
    recommendations: ['workload.roll-back', 'workload.set-volumes', 'workload.set-command'],
    recommend({ spec, signal, mount }) {
      const path = signal.path ?? 'the file';
      const message =
        mount === undefined
          ? `Mount ${path} into ${spec.name}, or correct the path: nothing is mounted there`
          : `Check ${mount.volume}${mount.sourceName === undefined ? '' : ` (${mount.sourceName})`}, mounted at ${mount.path}: it does not contain ${path}`;
      return [{ id: 'workload.set-volumes', message }];
    },
    findRootCauses: ({ view, podContainer }, cluster) => findUnavailableInjectors(cluster, view, podContainer.pod),
    producedBy: templateFields.application,
  },
  {
    id: 'pod.configuration-invalid',
    title: 'Application configuration is invalid',
    summary: 'rejects its own configuration',
    describe: ({ setting, path }) => ({
      title: named`${setting} has an invalid value` ?? named`${path} is invalid`,
      summary: named`rejects the value of ${setting}` ?? named`rejects its configuration in ${path}`,
    }),
    signal: 'configuration-invalid',
    ranking: { affectsEveryPod: true },
    recommendations: ['workload.roll-back', 'configuration.set-value', 'workload.set-env'],
    recommend: ({ view, signal, mount, variable }) => [
      {
        id: 'configuration.set-value',
        message: `Correct ${variable ?? signal.name ?? signal.path ?? 'the setting reported in the log'} in the configuration of ${view.name}${mount?.sourceName === undefined ? '' : `, which comes from ${mount.sourceName}`}`,
      },
    ],
    producedBy: templateFields.application,
  },
  {
    id: 'pod.application-crash',
    title: 'Application exits with an error',
    summary: 'exits with an error',
    signal: 'crashed',
    ranking: { category: 'symptom' },
    recommendations: ['workload.set-image', 'escalate'],
    recommend: ({ spec }) => [{ id: 'escalate', message: `Send the last log lines of ${spec.name} to its developers` }],
    producedBy: templateFields.application,
  },
];

const findPathMount = ({ container, facts }: WorkloadContext<{ path: string | undefined }>) =>
  listItems(container.volumeMounts).findLast(({ mountPath }) =>
    `${facts.path}/`.startsWith(`${String(mountPath).replace(/\/$/, '')}/`),
  );

/** Directories whose contents are disposable. An emptyDir anywhere else could hide files of the image or lose data. */
const scratchDirectory = /^(?:\/tmp|\/var\/tmp|\/var\/(?:cache|log|run)\/[\w-]{1,63})(?=\/|$)/;

/** The maximum heap of a JVM or of Node.js. Without a unit, Node.js uses mebibytes. */
const heapOption = /(-Xmx(?=\d+[mg])|--max[-_]old[-_]space[-_]size=)(\d{1,6})([mg]?)\b/gi;

/** The rest of the memory limit is left for stacks, code and buffers. */
const maxHeapShare = 0.75;
