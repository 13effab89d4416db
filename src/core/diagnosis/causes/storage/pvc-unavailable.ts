import * as z from 'zod';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listKnown } from '../../../actions/edit.ts';
import { listItems } from '../../../actions/workloads/workload.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { getPvcsByName, listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import { listKnownEvents } from '../../../evidence/state/events.ts';
import { asRecord, asText, parsePods } from '../../../evidence/state/parse.ts';
import { askFor } from '../fix.ts';
import { stopOldPodFirst } from '../fixes/rollouts.ts';
import { listNames, onWorkload } from '../fixes/workloads.ts';
import { defineSchedulingCause } from '../scheduling/define.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';

/** Detects pods that reference a missing or terminating PVC. */
export const pvcMissing = defineSchedulingCause({
  id: 'pod.pvc-missing',
  title: 'FailedScheduling: PVC does not exist',
  summary: 'cannot be scheduled because its PVC does not exist',
  describe: ({ claim }) => ({
    title: named`PVC ${claim} does not exist`,
    summary: named`cannot be scheduled without PVC ${claim}`,
  }),
  blocker: 'claim',
  facts: { claim: z.string() },
  isInTemplate: ({ spec }, { claim }) =>
    listItems(spec.volumes).some((volume) => asRecord(volume.persistentVolumeClaim).claimName === claim),
  recommendations: ['workload.set-volumes', 'reference.create'],
  explain({ claim, volume, state, ephemeral }, { cluster, view }) {
    if (ephemeral || (state !== 'absent' && state !== 'deleted')) return undefined;
    const listed = getPvcsByName(cluster, view.namespace);
    const suggestion = listed.is === 'found' ? correctTypo(claim, [...listed.claims.keys()]) : undefined;
    const detail = state === 'absent' ? 'which does not exist' : 'which is being deleted';
    return {
      facts: { claim },
      lines: [{ from: citeObject(view.object), message: `volume ${volume} references PVC ${claim}, ${detail}` }],
      recommendations: [
        ...(suggestion === undefined
          ? []
          : [
              {
                id: 'workload.set-volumes',
                message: `Mount PVC ${suggestion} if that is the intended one`,
                params: { volume, claim: suggestion },
              } as const,
            ]),
        { id: 'reference.create', message: `Create PVC ${claim} if it never had data or the data can be restored` },
      ],
    };
  },
  producedBy: templateFields.volumes,
  fixes: [
    {
      action: 'workload.set-volumes',
      derive: onWorkload((context) => {
        const { cluster, namespace, template, facts } = context;
        const getClaim = (volume: Record<string, unknown>) => asRecord(volume.persistentVolumeClaim).claimName;
        const volume = asText(listItems(template.spec.volumes).find((item) => getClaim(item) === facts.claim)?.name);
        // A PVC that another workload mounts holds that workload's data.
        const taken = parsePods(listKnown(cluster, 'Pod', namespace))
          .valid.filter((pod) => !context.pods.includes(pod))
          .flatMap(({ spec }) => listItems(spec.volumes).map(getClaim));
        const free = listNames(context, 'PersistentVolumeClaim').filter(
          (name) => name !== facts.claim && !taken.includes(name),
        );
        if (volume === undefined || free.length === 0) return undefined;
        const claim = correctTypo(facts.claim, free);
        if (claim !== undefined)
          return {
            params: { volume, claim },
            source: 'typo',
            reason: `${claim} corrects a misspelling, and no other workload uses it.`,
          };
        return askFor(
          { volume },
          {
            name: 'claim',
            description: `The PVC to mount instead of ${facts.claim}`,
            suggestions: free.slice(0, 10),
          },
        );
      }),
    },
  ],
});

/** Reports the workloads that wait for an unbound PVC. A finding on the PVC is the root cause. */
export const pvcUnbound = defineSchedulingCause({
  id: 'pod.pvc-unbound',
  title: 'FailedScheduling: PVC is not bound',
  summary: 'cannot be scheduled because its PVC has no volume',
  describe: ({ claim }) => ({
    title: named`PVC ${claim} is not bound`,
    summary: named`cannot be scheduled because PVC ${claim} has no volume`,
  }),
  category: 'symptom',
  blocker: 'claim',
  facts: { claim: z.string() },
  recommendations: ['escalate'],
  explain({ claim, volume, state, ephemeral }, { cluster, view }) {
    if (!ephemeral && (state === 'absent' || state === 'deleted')) return undefined;
    // Events may be available even if the PVC was not collected. FailedBinding has the type Normal.
    const events = listKnownEvents(cluster, {
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: view.namespace, name: claim },
    });
    const event = events.findLast(({ type }) => type === 'Warning') ?? events.at(-1);
    return {
      facts: { claim: ephemeral ? volume : claim },
      lines:
        event === undefined
          ? []
          : [{ from: event.from, message: `PVC ${claim}: ${shortenAround(event.message, 300)}` }],
      recommendations: [{ id: 'escalate', message: `Find out why PVC ${claim} is not bound` }],
      causedBy: [
        {
          kind: 'PersistentVolumeClaim',
          ...(view.namespace === undefined ? {} : { namespace: view.namespace }),
          name: claim,
        },
      ],
    };
  },
});

/** Detects pods that wait for a ReadWriteOncePod PVC, which even pods on the same node cannot share. */
export const pvcInUse = defineSchedulingCause({
  id: 'pod.pvc-in-use',
  title: 'FailedScheduling: ReadWriteOncePod PVC is in use by another pod',
  summary: 'cannot be scheduled while another pod uses its ReadWriteOncePod PVC',
  describe: ({ claims }) => ({
    title: named`PVC ${claims} is in use by another pod`,
    summary: named`cannot be scheduled while another pod uses the ReadWriteOncePod PVC ${claims}`,
  }),
  blocker: 'claim-in-use',
  facts: { claims: z.array(z.string()) },
  recommendations: ['workload.set-strategy', 'workload.scale', 'pod.delete'],
  explain: (_, { unschedulable }) => ({
    facts: { claims: listPvcReferences(unschedulable.pod).map(({ claim }) => claim) },
    lines: [],
    recommendations: [
      {
        id: 'workload.set-strategy',
        message: 'Stop the old pod before starting the new one, with the Recreate strategy',
      },
      { id: 'workload.scale', message: 'Run one replica per PVC' },
    ],
  }),
  fixes: [stopOldPodFirst],
});
