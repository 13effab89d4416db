import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { isUncollected } from '../../contracts/diagnosis/evidence.ts';
import { addPeriod, sanitizeLine } from '../../text/text.ts';
import { getUnexplained, isUnexplained } from '../../views/diagnosis/gaps.ts';
import { refersTo } from '../../views/diagnosis/provenance.ts';
import { formatEvidence, formatTarget } from './finding.ts';
import { type FormatOptions, formatSection, verbatim } from './screen.ts';
import { colorize, wrap } from './terminal.ts';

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
      const details =
        node === undefined
          ? observations
          : observations.filter(({ ref }) => !refersTo(ref, { kind: 'Node', name: node }));
      const { object, symptoms } = getUnexplained(gap);
      return [
        `   ${formatTarget(object)}`,
        ...formatSection('Symptoms', symptoms.split('\n').map(sanitizeLine), options),
        ...formatSection('Details', formatEvidence({ evidence: details, object }, options), verbatim(options)),
      ];
    }),
  ];
}

/** Returns the node that two or more unhealthy resources all share, so that it is reported only once. */
function findSharedNode(unexplained: readonly EvidenceGap[]): string | undefined {
  const nodes = unexplained.map(
    ({ observations = [] }) =>
      observations.flatMap(({ ref }) => (ref?.type === 'object' && ref.kind === 'Node' ? ref.name : []))[0],
  );
  return unexplained.length > 1 && new Set(nodes).size === 1 ? nodes[0] : undefined;
}

interface GapCategory {
  label: string;
  /** How to make the evidence available. */
  hint?: string;
}

function categorizeGap(gap: EvidenceGap): GapCategory {
  const { ref, cause, reason } = gap;
  if (cause === 'forbidden' || cause === 'unauthorized')
    return ref?.type === 'signals'
      ? { label: 'refused by the evidence source', hint: "Check the source's credential, such as --prometheus-token." }
      : { label: 'permission denied', hint: 'Grant read access: mendgate clusters manifests | kubectl apply -f -' };
  if (isUncollected(gap))
    return { label: 'not in the snapshot', hint: 'Take a complete snapshot: mendgate snapshot DIR --context NAME' };
  if (ref?.type === 'file' && ref.path) return { label: 'unreadable files' };
  // The failure of a source is whole sentences, with a hint.
  if (cause === 'source_failed') return { label: `${addPeriod(sanitizeLine(reason).slice(0, 1000))} Missing` };
  return { label: sanitizeLine(reason).slice(0, 200) };
}

/** Formats the evidence that could not be read, grouped by reason. */
export function formatEvidenceGaps(gaps: readonly EvidenceGap[], options: FormatOptions): string[] {
  const groups = new Map<string, { category: GapCategory; items: string[] }>();
  for (const item of gaps.filter((gap) => !isUnexplained(gap))) {
    const category = categorizeGap(item);
    const group = groups.get(category.label) ?? { category, items: [] };
    groups.set(category.label, group);
    group.items.push(sanitizeLine(formatGap(item)));
  }
  if (groups.size === 0) return [];
  const lines = [colorize(['bold', 'yellow'], 'Evidence gaps')];
  for (const { category, items } of groups.values()) {
    const distinct = [...new Set(items)];
    const visible = distinct.slice(0, options.verbose ? undefined : maxItems);
    const omitted = distinct.length - visible.length;
    const text = `${category.label}: ${visible.join(', ')}${omitted > 0 ? ` and ${omitted} more` : ''}`;
    lines.push(...wrap(text, options.width - 5).map((item, index) => `${index === 0 ? '   ' : '     '}${item}`));
    if (category.hint !== undefined) lines.push(`     ${colorize('gray', category.hint)}`);
  }
  return lines;
}

function formatGap({ source, ref, reason }: EvidenceGap): string {
  if (ref?.type === 'list') return ref.namespace === undefined ? ref.kind : `${ref.kind} in ${ref.namespace}`;
  return ref?.type === 'file' && ref.path ? `${ref.path} (${reason})` : source;
}
