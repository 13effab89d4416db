import * as z from 'zod';
import type { Container } from '../../../contracts/kubernetes/core.ts';
import { type Action, formatKubectl, parseCauseFacts } from './action.ts';
import { formatPointer } from './json.ts';
import { findPatchableWorkload, findTemplateContainer } from './workload.ts';

const probes = ['readinessProbe', 'livenessProbe', 'startupProbe'] as const;
const handlers = ['httpGet', 'tcpSocket', 'grpc'] as const;
const Params = z.strictObject({
  container: z.string().min(1),
  probe: z.enum(probes),
  handler: z.enum(handlers),
  port: z.union([z.int().min(1).max(65535), z.string().regex(/^[a-z0-9-]{1,15}$/)]),
});
type Params = z.infer<typeof Params>;

/** Corrects the port of a probe, and of the container's other probes that use the same wrong port. */
export const setProbe: Action<Params> = {
  id: 'workload.set-probe',
  title: 'Set a probe to the port that the container listens on',
  risk: 'medium',
  writes: ['Deployment'],
  causes: ['pod.probe-wrong-port'],
  params: Params,

  propose(analysis) {
    const parsed = parseCauseFacts(analysis, 'pod.probe-wrong-port');
    if ('refused' in parsed) return parsed;
    const { container, probe, handler, port, expectedPort } = parsed.facts;
    if (port === expectedPort) return { refused: `the probe already uses port ${port}` };
    const params = Params.safeParse({ container, probe, handler, port: expectedPort });
    if (!params.success || (handler === 'grpc' && typeof expectedPort === 'string'))
      return { refused: `${expectedPort} is not a valid port for a ${handler} probe` };
    return { params: params.data };
  },

  computeChanges(params, target, objects) {
    const found = findPatchableWorkload(target, objects);
    if ('refused' in found) return found;
    const match = findTemplateContainer(found.workload, params.container);
    if ('refused' in match) return match;
    // Change only the port, not the handler.
    const before = match.container[params.probe]?.[params.handler]?.port;
    if (before === undefined)
      return { refused: `${params.container} no longer has a ${params.handler} ${params.probe}: diagnose again` };
    if (before === params.port) return { refused: `the ${params.probe} already uses port ${before}: diagnose again` };
    return {
      computeChanges: findProbesOnSamePort(match.container, params).map(({ probe, handler }) => ({
        path: formatPointer([...match.keys, probe, handler, 'port']),
        before,
        after: params.port,
      })),
    };
  },

  describe(params, target, workload) {
    const match = findTemplateContainer(workload, params.container);
    const probeRefs = 'refused' in match ? [params] : findProbesOnSamePort(match.container, params);
    const probeNames = probeRefs.map(({ probe, handler }) => `${handler} ${probe}`).join(' and the ');
    const list = 'refused' in match ? 'containers' : String(match.keys[3]);
    const container = Object.fromEntries(
      probeRefs.map(({ probe, handler }) => [probe, { [handler]: { port: params.port } }]),
    );
    return {
      title: `Point the ${params.probe} of ${target.name}/${params.container} at port ${params.port}`,
      solution: `Set the port of the ${probeNames} of container ${params.container} to ${params.port}. The path, scheme and timing are unchanged.`,
      preview: formatKubectl(
        target,
        'patch',
        target.kind.toLowerCase(),
        target.name,
        '-p',
        JSON.stringify({ spec: { template: { spec: { [list]: [{ name: params.container, ...container }] } } } }),
      ),
    };
  },
};

type ProbeRef = Pick<Params, 'probe' | 'handler'>;

/** Returns the failing probe and all others on the same port, which would fail too. */
function findProbesOnSamePort(container: Container, params: Params): ProbeRef[] {
  const wrongPort = container[params.probe]?.[params.handler]?.port;
  const others = probes.flatMap((probe) => handlers.map((handler): ProbeRef => ({ probe, handler })));
  return [
    { probe: params.probe, handler: params.handler },
    ...others.filter(
      ({ probe, handler }) =>
        probe !== params.probe &&
        container[probe]?.[handler]?.port === wrongPort &&
        // gRPC probes do not support named ports.
        !(handler === 'grpc' && typeof params.port === 'string'),
    ),
  ];
}
