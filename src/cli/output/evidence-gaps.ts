import { sanitizeLine } from '../../contracts/common/text.ts';
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { parseEvidenceSource } from '../../contracts/diagnosis/evidence.ts';
import { isUnexplained, parseGapReason, parseUnexplainedGap } from '../../contracts/diagnosis/gaps.ts';
import { SignalType } from '../../contracts/diagnosis/signals.ts';
import { type FormatOptions, formatEvidence, formatSection, formatTarget } from './finding.ts';
import { colorize, wrap } from './terminal.ts';
import { humanizeTimes } from './time.ts';

const maxItems = 6;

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
    ...unexplained.flatMap(({ observations = [], ...gap }) => {
      const details = node === undefined ? observations : observations.filter(({ from }) => from !== `node/${node}`);
      const { object, symptoms } = parseUnexplainedGap(gap);
      return [
        `   ${formatTarget(object)}`,
        ...formatSection('Symptoms', humanizeTimes(symptoms, options.at).split('\n').map(sanitizeLine), options),
        ...formatSection('Details', formatEvidence({ evidence: details, object }, options), options),
      ];
    }),
  ];
}

/** Returns the node that two or more unhealthy resources all share, so that it is reported only once. */
function findSharedNode(unexplained: readonly EvidenceGap[]): string | undefined {
  const nodes = unexplained.map(
    ({ observations = [] }) =>
      observations.map(({ from }) => parseEvidenceSource(from)).find(({ type }) => type === 'node')?.name,
  );
  return unexplained.length > 1 && new Set(nodes).size === 1 ? nodes[0] : undefined;
}

interface GapCategory {
  label: string;
  /** How to make the evidence available. */
  hint?: string;
}

function categorizeGap({ source, reason }: EvidenceGap): GapCategory {
  const { is } = parseGapReason(reason);
  if (is === 'forbidden' || is === 'unauthorized')
    return SignalType.safeParse(source.split(' ')[0]).success
      ? { label: 'refused by the evidence source', hint: "Check the source's credential, such as --prometheus-token." }
      : { label: 'permission denied', hint: 'Grant read access: mendgate clusters manifests | kubectl apply -f -' };
  if (is === 'uncollected')
    return { label: 'not in the snapshot', hint: 'Take a complete snapshot: mendgate snapshot DIR --context NAME' };
  if (/^(?:file|folder) /.test(source)) return { label: 'unreadable files' };
  return { label: sanitizeLine(reason).slice(0, is === 'source_failed' ? 1000 : 200) };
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
    const visible = distinct.slice(0, options.verbose ? undefined : maxItems);
    const omitted = distinct.length - visible.length;
    const text = `${category.label.replace(/\.$/, '. Missing')}: ${visible.join(', ')}${omitted > 0 ? ` and ${omitted} more` : ''}`;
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
