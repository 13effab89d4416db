// Some fields must be reverted together, or the object would be invalid or inconsistent.
import { type FieldDiff, formatFieldPath } from '../../../contracts/changes/change.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import { asRecord } from '../../model/cluster-state/parse.ts';
import { toTargetKey } from '../../model/format.ts';
import type { Difference } from './differences.ts';

/** Returns those of a change's fields that are among the chosen ones, or belong with one of them. */
export function addCoupledFields(chosen: readonly FieldDiff[], all: readonly FieldDiff[]): FieldDiff[] {
  const groups = new Set<unknown>(chosen.flatMap((field) => [field, ...listGroups(field)]));
  return all.filter((field) => [field, ...listGroups(field)].some((group) => groups.has(group)));
}

/** A pipeline may set the images of one release with several commands. */
const releaseSeconds = 300;

/** Lists the images that other changes of the same release replaced in the same way as the chosen fields. */
export function listSameRelease(
  change: Difference,
  chosen: readonly FieldDiff[],
  all: readonly Difference[],
): FieldDiff[] {
  const edits = new Set(chosen.map(toEdit));
  return all
    .filter((other) => other !== change && toTargetKey(other.target) === toTargetKey(change.target))
    .filter(({ at }) => Math.abs(secondsBetween(at, change.at)) <= releaseSeconds)
    .flatMap(({ fields }) => fields)
    .filter((field) => field.path.at(-1) === 'image' && edits.has(toEdit(field)));
}

const toEdit = ({ before, after }: FieldDiff): string => JSON.stringify([before, after]);

/**
 * A volume goes with its mounts, a request with its limit, and the fields of a union with each other. So do the images
 * and init containers of a release: a new version must not start without its migration. Entries that were removed
 * from one map or list were probably removed by one mistake, even if errors name only the first.
 */
function listGroups(field: FieldDiff): string[] {
  const { path, before, after } = field;
  const name = formatFieldPath(path);
  const value = asRecord(after ?? before);
  const volumes = /\.volume(?:s|Mounts)\[[^\]]*\]$/.test(name) ? [value] : [value.volumeMounts ?? []].flat();
  return [
    ...(typeof after === 'string' ? [toEdit(field)] : []),
    ...(after === undefined ? [`removed from ${formatFieldPath(path.slice(0, -1))}`] : []),
    ...volumes.map((volume) => `volume ${asRecord(volume).name}`),
    ...(/\]\.image(?:PullPolicy)?$|\.initContainers\[[^\]]*\]$/.test(name) ? ['version'] : []),
    ...(path.includes('resources') ? [name.replace(/\.(?:limits|requests)\./, '.')] : []),
    ...(/^.*?(?:[sS]trategy|Probe(?=\.(?:httpGet|exec|tcpSocket|grpc)$)|\.env\[[^\]]*\]|\.volumes\[[^\]]*\])(?=\.)/.exec(
      name,
    ) ?? []),
    ...(/^spec\.(?:type|external\w+|ports.*nodePort)$/.test(name) ? ['exposure'] : []),
    ...(/\.serviceAccount(?:Name)?$|\.dns(?:Policy|Config)/.exec(name)?.map((match) => match.slice(0, 4)) ?? []),
  ];
}
