import { sanitizeLine } from '../../contracts/common/text.ts';
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { Kind } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { type FormatOptions, formatEvidence, formatSection, formatTarget } from './finding.ts';
import { colorize, wrap } from './terminal.ts';
import { humanizeTimes } from './time.ts';

const unexplainedPrefix = 'cause of ';
const MAX_ITEMS = 6;

/** Whether a gap is an unhealthy resource with no known cause, as opposed to data that could not be read. */
export const isUnexplained = ({ source }: EvidenceGap): boolean => source.startsWith(unexplainedPrefix);

/** Formats the unhealthy resources that match no known cause. Returns no lines if there are none. */
export function formatUnexplained(gaps: readonly EvidenceGap[], options: FormatOptions): string[] {
  const unexplained = gaps.filter(isUnexplained);
  if (unexplained.length === 0) return [];
  const node = findSharedNode(unexplained);
  return [
    colorize(
      'bold',
      `${unexplained.length === 1 ? '1 resource is' : `${unexplained.length} resources are`} unhealthy with no known cause`,
    ),
    ...(node === undefined
      ? []
      : wrap(`All unhealthy pods run on node ${node}. Check that node first.`, options.width - 3).map(
          (line) => `   ${line}`,
        )),
    ...unexplained.flatMap(({ source, reason, observations = [] }) => {
      const details = node === undefined ? observations : observations.filter(({ from }) => from !== `node/${node}`);
      const object = parseTarget(source.slice(unexplainedPrefix.length));
      const symptoms = humanizeTimes(reason, options.at).replace(/^unhealthy, cause unknown: /, '');
      return [
        `   ${formatTarget(object)}`,
        ...formatSection('Symptoms', symptoms.split('\n').map(sanitizeLine), options),
        ...formatSection('Details', formatEvidence({ evidence: details, object }, options), options),
      ];
    }),
  ];
}

/** Returns the node that two or more unhealthy resources all share, so that it is reported only once. */
function findSharedNode(unexplained: readonly EvidenceGap[]): string | undefined {
  const nodes = unexplained.map(({ observations = [] }) =>
    observations.find(({ from }) => from.startsWith('node/'))?.from.slice(5),
  );
  return unexplained.length > 1 && new Set(nodes).size === 1 ? nodes[0] : undefined;
}

/** Parses a path such as `deployment/shop/cart`. */
function parseTarget(path: string): Target {
  const [kindName = '', ...segments] = path.split('/');
  const kind = Kind.options.find((item) => item.toLowerCase() === kindName) ?? kindName;
  const [name = '', namespace] = segments.toReversed();
  return { kind, ...(namespace && { namespace }), name };
}

interface GapCategory {
  label: string;
  /** How to make the evidence available. */
  hint?: string;
}

function categorizeGap({ source, reason }: EvidenceGap): GapCategory {
  if (/^(?:forbidden|unauthorized)/.test(reason))
    return { label: 'permission denied', hint: 'Grant read access: mendgate clusters manifests | kubectl apply -f -' };
  if (/^not (?:in the snapshot|simulated|collected)/.test(reason))
    return { label: 'not in the snapshot', hint: 'Take a complete snapshot: mendgate snapshot DIR --context NAME' };
  if (/^(?:file|folder) /.test(source)) return { label: 'unreadable files' };
  return { label: sanitizeLine(reason).slice(0, 200) };
}

/** Formats the evidence that could not be read, grouped by reason. */
export function formatEvidenceGaps(gaps: readonly EvidenceGap[], options: FormatOptions): string[] {
  const groups = new Map<string, { category: GapCategory; items: string[] }>();
  for (const item of gaps.filter((gap) => !isUnexplained(gap))) {
    const category = categorizeGap(item);
    const group = groups.get(category.label) ?? { category, items: [] };
    groups.set(category.label, group);
    group.items.push(formatGap(item, category));
  }
  if (groups.size === 0) return [];
  const lines = [colorize(['bold', 'yellow'], 'Evidence gaps')];
  for (const { category, items } of groups.values()) {
    const distinct = [...new Set(items)];
    const visible = distinct.slice(0, options.verbose ? undefined : MAX_ITEMS);
    const omitted = distinct.length - visible.length;
    const text = `${category.label}: ${visible.join(', ')}${omitted > 0 ? ` and ${omitted} more` : ''}`;
    lines.push(...wrap(text, options.width - 5).map((item, index) => `${index === 0 ? '   ' : '     '}${item}`));
    if (category.hint !== undefined) lines.push(`     ${colorize('gray', category.hint)}`);
  }
  return lines;
}

function formatGap({ source, reason }: EvidenceGap, { label }: GapCategory): string {
  const list = /^list (\S+) in (.+)$/.exec(source);
  if (list !== null) return sanitizeLine(`${list[1]}${list[2] === 'all namespaces' ? '' : ` in ${list[2]}`}`);
  return sanitizeLine(label === 'unreadable files' ? `${source.replace(/^file /, '')} (${reason})` : source);
}
