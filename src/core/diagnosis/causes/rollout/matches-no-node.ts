import * as z from 'zod';
import { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { createListParser } from '../../../evidence/state/parse.ts';
import { defineCause } from '../cause.ts';
import { matchNodes } from '../fixes/scheduling.ts';
import { templateFields } from '../template-fields.ts';

const readNodes = createListParser(Node);

/**
 * Detects a DaemonSet whose previous revision matched nodes but whose current one does not. Matching no node is
 * otherwise normal, for example for GPU drivers or Windows agents.
 */
export const matchesNoNode = defineCause({
  id: 'daemonset.matches-no-node',
  title: 'DaemonSet nodeSelector no longer matches any node',
  summary: 'runs nowhere because no node matches its node selector',
  kinds: ['DaemonSet'],
  requiredKinds: ['Node'],
  facts: { nodeSelector: z.string() },
  recommendations: ['workload.set-scheduling', 'workload.roll-back'],
  followUpQueries: (_, candidate) =>
    hasNoNode(candidate.status) && (candidate.metadata.generation ?? 1) > 1
      ? [
          {
            verb: 'list',
            kind: 'ControllerRevision',
            ...(candidate.metadata.namespace === undefined ? {} : { namespace: candidate.metadata.namespace }),
          },
        ]
      : [],
  detect: forWorkload((cluster, view) => {
    const currentSelector = getNodeSelector(view.template);
    const previous = view.earlier[0];
    if (!hasNoNode(view.object.status) || previous === undefined || currentSelector.length === 0)
      return { is: 'healthy' };
    if (currentSelector.some((pair) => disablingSelector.test(pair.join('=')))) return { is: 'healthy' };
    const listed = cluster.list('Node', undefined);
    const nodes = listed.is === 'found' ? readNodes(listed.objects).valid : [];
    const countMatchingNodes = (selector: readonly [string, unknown][]) =>
      nodes.filter(({ metadata }) => selector.every(([key, value]) => metadata.labels?.[key] === value)).length;
    const previousCount = countMatchingNodes(getNodeSelector(previous.template));
    if (countMatchingNodes(currentSelector) > 0 || previousCount === 0) return { is: 'healthy' };
    const text = currentSelector
      .map(([key, value]) => `${key}=${value}`)
      .sort()
      .join(',');
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [
        {
          from: citeObject({ ...view.object, kind: view.kind }),
          message: `nodeSelector ${text} matches none of ${nodes.length} nodes`,
        },
        {
          from: previous.from,
          message: `revision ${previous.number} matched ${previousCount} nodes`,
        },
      ],
      facts: { nodeSelector: text },
      recommendations: [
        { id: 'workload.set-scheduling', message: 'Restore the previous nodeSelector, or label the intended nodes' },
        {
          id: 'workload.roll-back',
          message: `Roll back to revision ${previous.number}`,
          params: { revision: previous.number },
        },
      ],
    });
  }),
  producedBy: templateFields.placement,
  fixes: [matchNodes],
});

/** A DaemonSet cannot be scaled to zero, so operators disable it with a selector that intentionally matches nothing. */
const disablingSelector =
  /non-?exist|no-?such|does-?not|disabled?\b|=(?:none|nowhere|never|off)$|^(?:none|nowhere|never|off)=|scale.{0,12}zero|paused/i;
const hasNoNode = (status: unknown): boolean =>
  (status as { desiredNumberScheduled?: unknown } | null | undefined)?.desiredNumberScheduled === 0;
const getNodeSelector = ({ spec }: PodTemplate): [string, unknown][] =>
  Object.entries((spec as { nodeSelector?: Record<string, unknown> | null }).nodeSelector ?? {});
