import * as z from 'zod';
import type { Container } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { ageSeconds, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { named } from '../wording.ts';

/** Time allowed for a sidecar to exit after the main container completes. */
const shutdownGraceSeconds = 600;

/** Detects a Job whose main container has completed while a sidecar, such as a proxy, keeps the pod running. */
export const sidecarBlocksCompletion = defineCause({
  id: 'job.sidecar-blocks-completion',
  title: 'Sidecar prevents the Job from completing',
  summary: 'cannot complete because a sidecar keeps running',
  describe: ({ containers }) => ({
    title: named`Sidecar ${containers} keeps the Job from completing`,
    summary: named`cannot complete while ${containers} keeps running`,
  }),
  kinds: ['Job', 'CronJob'],
  requiredKinds: ['Job', 'Pod'],
  facts: { containers: z.array(z.string()) },
  recommendations: ['job.set-fields', 'job.recreate'],
  detect: forWorkload((cluster, view) => {
    for (const pod of view.pods) {
      const containers = listContainers(pod).filter(({ init }) => !init);
      const completed = containers.filter(({ status }) => status.state?.terminated?.exitCode === 0);
      const running = containers.filter(({ status }) => status.state?.running !== undefined);
      const [first] = completed;
      if (first === undefined || running.length === 0 || completed.length + running.length < containers.length)
        continue;
      const completionAges = completed.map(
        ({ status }) => ageSeconds(status.state?.terminated?.finishedAt, cluster.at) ?? 0,
      );
      if (Math.min(...completionAges) < shutdownGraceSeconds || !running.every(({ spec }) => isSidecar(view, spec)))
        continue;
      const names = running.map(({ spec }) => spec.name).sort();
      return createFinding({
        view,
        container: names[0] ?? '',
        confidence: 'confirmed',
        evidence: [
          {
            from: citeObject(pod),
            message: `container ${first.spec.name} completed at ${first.status.state?.terminated?.finishedAt}; still running: ${names.join(', ')}`,
          },
        ],
        facts: { containers: names },
        recommendations: [
          {
            id: 'job.set-fields',
            message: `Make ${names.join(', ')} a native sidecar (an init container with restartPolicy Always) so that it stops with the main container`,
          },
          { id: 'job.recreate', message: 'Delete this Job so that the next run can start' },
        ],
        pods: [pod],
      });
    }
    return { is: 'healthy' };
  }),
});

/** Containers may finish at different times by design. Only injected ones and those named like a sidecar count. */
const isSidecar = (view: WorkloadView, { name, image = '' }: Container): boolean =>
  !view.template.spec.containers.some((container) => container.name === name) ||
  /proxy|sidecar|envoy|agent|collector|exporter|shipper|forwarder|fluent|vector/i.test(
    `${name} ${image.split('/').at(-1)}`,
  );
