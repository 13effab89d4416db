import { graphlib, layout } from '@dagrejs/dagre';
import { type ReactNode, useId, useMemo } from 'react';
import type { DependencyGraph } from '../../src/contracts/diagnosis/impact.ts';
import { formatTarget } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';

const boxWidth = 156;
const boxHeight = 66;
const roleLabels = { cause: 'Cause', affected: 'Affected', dependent: 'Depends on it' } as const;

interface Point {
  x: number;
  y: number;
}

function layOut({ nodes, edges }: DependencyGraph) {
  const graph = new graphlib.Graph().setGraph({ rankdir: 'LR', nodesep: 12, ranksep: 36, marginx: 2, marginy: 2 });
  // The layout writes the coordinates into these objects.
  const boxes = nodes.map((node) => ({ ...node, width: boxWidth, height: boxHeight, x: 0, y: 0 }));
  const arrows = edges.map((edge) => ({ ...edge, points: [] as Point[] }));
  for (const [index, box] of boxes.entries()) graph.setNode(String(index), box);
  for (const arrow of arrows) graph.setEdge(String(arrow.from), String(arrow.to), arrow);
  layout(graph);
  const { width, height } = graph.graph();
  return { boxes, arrows, width, height };
}

function describeGraph({ nodes, edges }: DependencyGraph): string {
  const names = nodes.map(({ object, role }) => `${formatTarget(object)}${role === 'dependent' ? '' : ` (${role})`}`);
  return edges.map(({ from, to }) => `${names[to]} depends on ${names[from]}.`).join(' ');
}

/** Draws the path from the cause of a finding to the objects that depend on it. */
export function GraphFigure({ graph }: { graph: DependencyGraph }): ReactNode {
  const { boxes, arrows, width, height } = useMemo(() => layOut(graph), [graph]);
  const arrowhead = useId();
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a wide graph must be scrollable with the keyboard
    <figure className="mg-figure mg-graph" tabIndex={0}>
      <figcaption>Dependencies{graph.omitted > 0 && ` (${graph.omitted} more not shown)`}</figcaption>
      <svg role="img" aria-label={describeGraph(graph)} width={width} height={height}>
        <marker id={arrowhead} markerWidth="8" markerHeight="8" refX="8" refY="4" orient="auto">
          <path d="M0 0 8 4 0 8z" />
        </marker>
        {arrows.map(({ to, points }) => (
          <polyline
            key={to}
            points={points.map(({ x, y }) => `${x},${y}`).join(' ')}
            markerEnd={`url(#${arrowhead})`}
          />
        ))}
        {boxes.map(({ object, role, x, y }) => (
          <g
            key={formatTarget(object)}
            data-role={role}
            transform={`translate(${x - boxWidth / 2} ${y - boxHeight / 2})`}
          >
            <title>{formatTarget(object)}</title>
            <rect width={boxWidth} height={boxHeight} rx="8" />
            <text x="10" y="19">
              {toDisplayLine(object.kind, 22)}
            </text>
            <text x="10" y="37" className="mg-graph-name">
              {toDisplayLine(object.name, 18)}
            </text>
            <text x="10" y="55">
              {roleLabels[role]}
            </text>
          </g>
        ))}
      </svg>
    </figure>
  );
}
