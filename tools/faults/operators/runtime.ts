// Faults that happen while the manifests stay the same. They fail requests by construction.
import type { Application } from '../applications/application.ts';
import type { Hazards } from '../applications/hazards.ts';
import type { Disruption } from '../case.ts';
import { getField, getId, getPodSpec, isServer } from '../manifests.ts';
import type { PartnerFailure } from '../partner.ts';

/** Lists the disruptions of one kind that apply to an application. */
export type ListDisruptions = (application: Application) => readonly Disruption[];

/** A liveness probe would end a hang, and a second replica would take over. */
const listHangs: ListDisruptions = ({ manifests }) =>
  manifests
    .filter((manifest) => isServer(manifest) && getField(manifest, ['spec', 'replicas']) === 1)
    .flatMap((manifest) =>
      (getPodSpec(manifest)?.containers ?? [])
        .filter(({ livenessProbe }) => livenessProbe === undefined)
        .map(({ name }) => ({ type: 'hang', object: getId(manifest), container: name, summary: `hang ${name}` })),
    );

/** The checks come from the node, so they would still reach the user-facing workload. */
const listDrops: ListDisruptions = ({ manifests, service }) =>
  manifests
    .filter((manifest) => isServer(manifest) && manifest.metadata.name !== service)
    .map((manifest) => ({ type: 'drop-traffic', object: getId(manifest), summary: 'drop the traffic of one pod' }));

/** Only volumes in memory are filled, with a write of their size. */
const listFullVolumes: ListDisruptions = ({ manifests }) =>
  manifests.filter(isServer).flatMap((manifest) => {
    const { containers = [], volumes = [] } = getPodSpec(manifest) ?? {};
    return (containers[0]?.volumeMounts ?? []).flatMap(({ name, mountPath }) => {
      const { medium, sizeLimit } = volumes.find((volume) => volume.name === name)?.emptyDir ?? {};
      if (medium !== 'Memory' || !sizeLimit?.endsWith('Mi')) return [];
      const command = `dd if=/dev/zero of=${mountPath}/core bs=1M count=${Number.parseInt(sizeLimit, 10)} || true`;
      const undoCommand = `rm -f ${mountPath}/core`;
      return { type: 'exec', object: getId(manifest), command, undoCommand, summary: `fill ${mountPath}` };
    });
  });

const failPartner =
  (...failures: PartnerFailure[]): ListDisruptions =>
  ({ partnerClient: object }) =>
    object ? failures.map((failure) => ({ type: 'partner', object, failure, summary: `partner: ${failure}` })) : [];

const selectHazards =
  (kind: keyof Hazards): ListDisruptions =>
  ({ hazards }) =>
    hazards[kind] ?? [];

/** All kinds of disruption, by name. */
export const disruptions = {
  'stopped-dependency': failPartner('stopped', 'unavailable'),
  lock: selectHazards('lock'),
  credentials: selectHazards('credentials'),
  load: selectHazards('load'),
  pool: selectHazards('pool'),
  certificate: failPartner('expired-certificate', 'wrong-certificate'),
  'full-volume': listFullVolumes,
  hang: listHangs,
  backlog: selectHazards('backlog'),
  'slow-dependency': failPartner('slow'),
  'drop-traffic': listDrops,
} satisfies Record<string, ListDisruptions>;
