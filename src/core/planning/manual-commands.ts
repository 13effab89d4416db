import { isRecord, type Json } from '../../contracts/common/json.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { formatKubectl } from '../actions/action.ts';
import type { ResourceManager } from '../evidence/cluster/resource-manager.ts';
import { isLongRunning } from '../evidence/cluster/workloads/kinds.ts';
import { asStrings } from '../evidence/state/parse.ts';
import { hasPlaceholder } from '../platform/common/redaction.ts';

type Params = Readonly<Record<string, Json>>;
type ArgsBuilder = (object: Target, params: Params) => string[] | undefined;

const formatRef = ({ kind, name }: Target): string => `${kind.toLowerCase()}/${name}`;
const buildPatchArgs = (object: Target, spec: Params): string[] => [
  'patch',
  formatRef(object),
  '-p',
  JSON.stringify({ spec }),
];

/** Builds kubectl arguments by remediation id. A builder returns undefined if parameters are missing. */
const argsBuilders: Readonly<Record<string, ArgsBuilder>> = {
  'rollout.resume': (object) => ['rollout', 'resume', formatRef(object)],
  // In kubectl, revision 0 means the previous revision.
  'workload.roll-back': (object, { revision }) =>
    isLongRunning(object) && typeof revision === 'number'
      ? ['rollout', 'undo', formatRef(object), ...(revision === 0 ? [] : [`--to-revision=${revision}`])]
      : undefined,
  'workload.restart': (object) => (isLongRunning(object) ? ['rollout', 'restart', formatRef(object)] : undefined),
  'workload.scale': (object, { replicas }) =>
    typeof replicas === 'number' ? ['scale', formatRef(object), `--replicas=${replicas}`] : undefined,
  'autoscaler.update': (object, { maxReplicas }) =>
    typeof maxReplicas === 'number' ? buildPatchArgs(object, { maxReplicas }) : undefined,
  'service.set-selector': (object, { selector }) =>
    isRecord(selector)
      ? [
          'set',
          'selector',
          formatRef(object),
          Object.entries(selector)
            .map(([key, value]) => `${key}=${value}`)
            .join(','),
        ]
      : undefined,
  'cron.resume': (object) => buildPatchArgs(object, { suspend: false }),
  'job.suspend': (object) => buildPatchArgs(object, { suspend: true }),
  'cron.suspend': (object) => buildPatchArgs(object, { suspend: true }),
  'node.cordon': ({ kind, name }) => (kind === 'Node' ? ['cordon', name] : undefined),
  'node.uncordon': (_, { nodes, taint }) => {
    const nodeNames = asStrings(nodes);
    if (nodeNames.length === 0) return undefined;
    return typeof taint === 'string' ? ['taint', 'nodes', ...nodeNames, `${taint}-`] : ['uncordon', ...nodeNames];
  },
  'pod.delete': (_, { pod }) => (typeof pod === 'string' ? ['delete', 'pod', pod] : undefined),
};

/** One-time operations, and changes to fields that manifests do not set, are not reverted by GitOps tools. */
export const survivesReconciliation = (id: string): boolean =>
  /^(?:pod|node|rollout)\.|^(?:workload\.restart|job\.suspend)$/.test(id);

interface CommandContext {
  /** The tool or controller that manages the object. */
  manager: ResourceManager | undefined;
  /** Overrides the generic command with one built from the actual object. */
  command?: string | undefined;
}

/**
 * Appends a ready-to-run kubectl command to a recommendation. If the object's manager would revert the change, refers
 * the user to the source instead.
 */
export function appendManualCommand(
  id: string,
  message: string,
  object: Target,
  params: Params,
  context: CommandContext,
): string {
  const { manager } = context;
  const args = Object.hasOwn(argsBuilders, id) ? argsBuilders[id]?.(object, params) : undefined;
  const command = context.command ?? (args && formatKubectl(id.startsWith('node.') ? {} : object, ...args));
  if (command === undefined || hasPlaceholder(command) || message.includes('kubectl ')) return message;
  if (manager?.reverts && !survivesReconciliation(id))
    return `${message}; make the change at the source, because ${manager.name} reverts changes made in the cluster`;
  const managerNote =
    manager === undefined || survivesReconciliation(id)
      ? ''
      : `; also update ${manager.name}, or the next release will revert it`;
  return `${message}${managerNote}: ${command}`;
}
