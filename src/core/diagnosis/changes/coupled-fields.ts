// Some fields must be reverted together, or the object would be invalid or inconsistent.
import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { asRecord } from '../../evidence/state/parse.ts';

/** Returns those of a change's fields that are among the chosen ones, or belong with one of them. */
export function addCoupledFields(chosen: readonly FieldDiff[], all: readonly FieldDiff[]): FieldDiff[] {
  const groups = new Set<unknown>(chosen.flatMap((field) => [field, ...listGroups(field)]));
  return all.filter((field) => [field, ...listGroups(field)].some((group) => groups.has(group)));
}

const toEdit = ({ before, after }: FieldDiff): string => JSON.stringify([before, after]);

/** Fields whose paths put them into one group. The group's name can use the captures of the pattern. */
const pathGroups: readonly (readonly [path: RegExp, group: string])[] = [
  // A new version must not start without its migration.
  [/^.*\]\.image(?:PullPolicy)?$/, 'version'],
  [/^.*\.initContainers\[[^\]]*\]$/, 'version'],
  // A request must not exceed its limit.
  [/^(.*\.resources)\.(?:limits|requests)\.(.+)$/, '$1.$2'],
  // The API server accepts only one member of each of these unions.
  [/^(.*?[sS]trategy)\..+$/, '$1'],
  [/^(.*Probe)\.(?:httpGet|exec|tcpSocket|grpc)$/, '$1'],
  [/^(.*?\.(?:env|volumes)\[[^\]]*\])\..+$/, '$1'],
  // These are valid only in certain combinations.
  [/^spec\.(?:type|external\w+|ports.*nodePort)$/, 'exposure'],
  [/^.*\.serviceAccount(?:Name)?$/, 'service account'],
  [/^.*\.dns(?:Policy|Config).*$/, 'DNS'],
];

/** Names the groups of a field. Fields with a group in common are reverted together. */
function listGroups(field: FieldDiff): string[] {
  const { path, before, after } = field;
  const name = formatFieldPath(path);
  const groups = pathGroups.flatMap(([pattern, group]) => (pattern.test(name) ? name.replace(pattern, group) : []));
  // One value was replaced in several places.
  if (typeof after === 'string') groups.push(toEdit(field));
  // One mistake probably removed all of these entries, even if errors name only the first.
  if (after === undefined) groups.push(`removed from ${formatFieldPath(path.slice(0, -1))}`);
  // The kubelet leaves `$(NAME)` as it is if the variable does not exist.
  const variables = `${name} ${JSON.stringify([before, after])}`.matchAll(/(?:\.env\[|\$\()(\w+)/g);
  groups.push(...[...variables].map(([, variable]) => `variable ${variable}`));
  // A volume goes with its mounts, and with a container that has them.
  const value = asRecord(after ?? before);
  const volumes = /\.volume(?:s|Mounts)\[[^\]]*\]$/.test(name) ? [value] : [value.volumeMounts ?? []].flat();
  return [...groups, ...volumes.map((volume) => `volume ${asRecord(volume).name}`)];
}
