import { probeNames } from '../../../../evidence/cluster/probes/container-probes.ts';
import type { WorkloadView } from '../../../../evidence/cluster/workloads/workload-view.ts';
import { inspect, type Round } from '../round.ts';

/**
 * Whether the kubelet probes the path of a URL in an affected workload. Such a path says no more than the readiness of
 * the pods. A workload that cannot be read is assumed to have such a probe.
 */
export async function isKubeletPath(round: Round, url: string): Promise<boolean> {
  const path = normalize(URL.parse(url)?.pathname ?? '');
  const isProbed = (view: WorkloadView | undefined) =>
    (view?.template.spec.containers ?? [])
      .flatMap((container) => probeNames.flatMap((name) => container[name]?.httpGet ?? []))
      .some((probe) => normalize(probe.path ?? '') === path);
  for (const { object, relation } of round.workloads)
    if (relation === 'affected' && (await inspect(round, object, (_, view) => isProbed(view)).catch(() => true)))
      return true;
  return false;
}

const normalize = (path: string): string => path.replace(/\?.*/, '').replace(/^\/|\/$/g, '');
