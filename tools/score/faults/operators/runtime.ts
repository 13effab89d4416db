// Faults that happen while the manifests stay the same. They fail requests by construction.
import type { Application } from '../applications/application.ts';
import { type Hazard, type Hazards, matchStall, type Truth } from '../applications/hazards.ts';
import { getApplication } from '../applications/registry.ts';
import { type Case, type Disruption, isChange } from '../case.ts';
import { getField, getId, getPodSpec, isServer } from '../manifests.ts';
import type { PartnerFailure } from '../partner.ts';
import type { Random } from '../random.ts';
import { queueDisruptions } from '../variations/queue.ts';

/** Lists the disruptions of one kind that apply to an application. */
export type ListDisruptions = (application: Application) => readonly Hazard[];

const describeStall = (object: string, sign: string | undefined): Truth => ({
  resources: [object],
  evidence: matchStall(sign),
  fix: 'restart',
});

/** A liveness probe would end a hang, and a second replica would take over. */
const listHangs: ListDisruptions = ({ manifests, stallEvidence }) =>
  manifests
    .filter((manifest) => isServer(manifest) && getField(manifest, ['spec', 'replicas']) === 1)
    .flatMap((manifest) =>
      (getPodSpec(manifest)?.containers ?? [])
        .filter(({ livenessProbe }) => livenessProbe === undefined)
        .map(({ name }) => ({
          type: 'hang',
          object: getId(manifest),
          container: name,
          summary: `hang ${name}`,
          truth: describeStall(getId(manifest), stallEvidence),
        })),
    );

/** The checks come from the node, so they would still reach the user-facing workload. */
const listDrops: ListDisruptions = ({ manifests, service, stallEvidence }) =>
  manifests
    .filter((manifest) => isServer(manifest) && manifest.metadata.name !== service)
    .map((manifest) => ({
      type: 'drop-traffic',
      object: getId(manifest),
      summary: 'drop the traffic of one pod',
      truth: describeStall(getId(manifest), stallEvidence),
    }));

/** Only volumes in memory are filled, with a write of their size. */
const listFullVolumes: ListDisruptions = ({ manifests }) =>
  manifests.filter(isServer).flatMap((manifest) => {
    const { containers = [], volumes = [] } = getPodSpec(manifest) ?? {};
    return (containers[0]?.volumeMounts ?? []).flatMap(({ name, mountPath }) => {
      const { medium, sizeLimit } = volumes.find((volume) => volume.name === name)?.emptyDir ?? {};
      if (medium !== 'Memory' || !sizeLimit?.endsWith('Mi')) return [];
      const command = `dd if=/dev/zero of=${mountPath}/core bs=1M count=${Number.parseInt(sizeLimit, 10)} || true`;
      const undoCommand = `rm -f ${mountPath}/core`;
      const truth: Truth = { resources: [getId(manifest)], evidence: /no space left|ENOSPC/i, fix: 'restart' };
      return { type: 'exec', object: getId(manifest), command, undoCommand, summary: `fill ${mountPath}`, truth };
    });
  });

const partnerEvidence: Record<PartnerFailure, RegExp> = {
  // Harmless noise has refusals on the loopback address.
  stopped: /^(?!.*(127\.0\.0\.1|traces)).*refused/i,
  // The applications answer 503 themselves, so the number alone is not enough.
  unavailable: /(Error|answered|returned):? 503|503:? "?Service Unavailable/i,
  slow: /time(d |-)?out|not (answer|respond)/i,
  'expired-certificate': /expired/i,
  'wrong-certificate': /mismatch|not match|altnames|not valid for|cdn\.example\.net/i,
};

const failPartner =
  (...failures: PartnerFailure[]): ListDisruptions =>
  ({ partnerClient: object }) =>
    object
      ? failures.map((failure) => ({
          type: 'partner',
          object,
          failure,
          summary: `partner: ${failure}`,
          truth: { resources: ['Host/partner.example.com'], evidence: partnerEvidence[failure] },
        }))
      : [];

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

/** Shuffles hazards, and leaves out their truth. */
export const shuffleDisruptions = (hazards: readonly Hazard[], random: Random): Disruption[] =>
  random.shuffle(hazards).map(({ truth: _, ...disruption }) => disruption);

/** Returns the truth about a case's disruption. */
export function findTruth({ application, faults: [fault] }: Case): Truth | undefined {
  if (fault === undefined || isChange(fault)) return undefined;
  return [...Object.values(disruptions), ...Object.values(queueDisruptions)]
    .flatMap((list) => list(getApplication(application)))
    .find(({ object, summary }) => object === fault.object && summary === fault.summary)?.truth;
}
