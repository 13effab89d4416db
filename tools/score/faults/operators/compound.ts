// Incidents in which undoing one field is not enough, or in which that field is hard to find.
import type { Application } from '../applications/application.ts';
import type { Change } from '../change.ts';
import {
  getField,
  getId,
  getPodSpec,
  listChildren,
  listFields,
  listReferences,
  type Manifest,
  setField,
} from '../manifests.ts';
import type { Random } from '../random.ts';
import { getContainerPath, setTo } from './fields.ts';
import { createChangePicker, listRoutineChanges } from './harmless.ts';
import { knownFaults, listDeployments } from './known-faults.ts';
import type { CaseOperator } from './operator.ts';

/** Draws a known fault of any kind. */
export const drawKnownFault = (application: Application, random: Random): Change =>
  random.pick(random.pick(Object.values(knownFaults))(application));

/** Returns a workload and the ConfigMaps that it reads. */
const listParts = ({ manifests }: Application, workload: Manifest): Manifest[] =>
  manifests.filter((manifest) => manifest === workload || listReferences(workload, getId(manifest)).length > 0);

/** Draws one of the changes to these objects. */
const drawFor = (objects: readonly Manifest[], changes: readonly Change[], random: Random): Change | undefined =>
  random.shuffle(changes).find(({ object }) => objects.map(getId).includes(object));

/** One release has a fault, and harmless changes to the same and to other objects. */
export const releaseSeveralObjects: CaseOperator = (application, random) => {
  const fault = drawKnownFault(application, random);
  const take = createChangePicker(listRoutineChanges(application), [fault], random);
  const during = [
    ...take(1, ({ build }) => build !== undefined),
    ...take(random.pick([0, 1]), ({ object }) => object === fault.object),
    ...take(random.pick([1, 2, 3]), ({ object }) => object !== fault.object),
  ];
  return { faults: [fault], during, timing: 'bundled' };
};

/** A setting keeps a buggy image from starting. Undoing only the setting lets the image replace the serving pods. */
export const releaseMaskedBug: CaseOperator = (application, random) => {
  const parts = listParts(application, random.pick(listDeployments(application)));
  const setting = drawFor(parts, knownFaults.crashingSetting(application), random);
  const image = drawFor(parts, knownFaults.buggyImage(application), random);
  return setting && image && { faults: [setting, image], timing: 'bundled' };
};

function renameConfigMap(workload: Manifest, configMap: Manifest): Change[] {
  const name = `${configMap.metadata.name}-v2`;
  const renamed = setField(configMap, ['metadata', 'name'], name) as Manifest;
  const references = listReferences(workload, getId(configMap)).map((path) => setTo(workload, path, name));
  return [setTo(renamed, [], renamed), ...references, setTo(configMap, [], undefined)];
}

/** Renames the files that the workload names by their path. */
function renameKeys(workload: Manifest, configMap: Manifest): Change[] {
  return listChildren(configMap.data).flatMap(([key, content]) =>
    listFields(workload)
      .filter(({ value }) => typeof value === 'string' && value.endsWith(`/${key}`))
      .flatMap(({ path, value }) => [
        setTo(configMap, ['data', `prod-${key}`], content),
        setTo(configMap, ['data', key], undefined),
        setTo(workload, path, String(value).replace(key, `prod-${key}`)),
      ]),
  );
}

/** A bad image comes with a consistent rename, so the previous pod template alone cannot start. */
export const releaseWithRename: CaseOperator = (application, random) => {
  const workload = random.pick(listDeployments(application));
  const images = random.pick([knownFaults.buggyImage, knownFaults.crashingImage])(application);
  const image = drawFor([workload], images, random);
  // Renaming what another workload reads would be a second fault.
  const isShared = (part: Manifest) =>
    application.manifests.some((other) => other !== workload && listReferences(other, getId(part)).length > 0);
  const configMap = random
    .shuffle(listParts(application, workload))
    .find((part) => part !== workload && !isShared(part));
  const during = configMap ? random.pick([renameKeys, renameConfigMap])(workload, configMap) : [];
  return image && during.length > 0 ? { faults: [image], during, timing: 'bundled' } : undefined;
};

/** A server moves to another port in all of its own fields, but its Service has the old number. */
export const movePort: CaseOperator = (application, random) => {
  const workload = random.pick(listDeployments(application));
  const service = application.manifests.find((manifest) => getId(manifest) === `Service/${workload.metadata.name}`);
  const port = getField(listChildren(getField(service, ['spec', 'ports']))[0]?.[1], ['targetPort']);
  if (typeof port !== 'number') return undefined;
  const next = port + random.pick([1, 10, 1000]);
  // A port after a host name belongs to another server.
  const pattern = new RegExp(`(?<!\\w:)\\b${port}\\b`);
  const faults = listParts(application, workload).flatMap((manifest) =>
    listFields(manifest)
      .filter(({ value }) => typeof value !== 'object' && pattern.test(String(value)))
      .map(({ path, value }) => ({
        ...setTo(manifest, path, value === port ? next : String(value).replace(pattern, String(next))),
        summary: `${path.slice(-2).join('.')}: ${port} becomes ${next}`,
      })),
  );
  return { faults, timing: 'bundled' };
};

/** An argument takes its value from a new variable. Removing only the variable leaves the text `$(NAME)`. */
export const replaceVariable: CaseOperator = (application, random) => {
  const workload = random.pick(listDeployments(application));
  const argument = listFields(workload).find(({ value }) => typeof value === 'string' && /^\$\(\w+\)$/.test(value));
  if (argument === undefined || getPodSpec(workload)?.containers[0]?.env === undefined) return undefined;
  const name = random.pick(['REDIS_PASSWORD', 'SERVER_AUTH', 'ACCESS_PHRASE']);
  const metadata = { name: `${workload.metadata.name}-access`, namespace: workload.metadata.namespace ?? '' };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: 'hazel-summit-37' } };
  const variable = { name, valueFrom: { secretKeyRef: { name: metadata.name, key: 'password' } } };
  return {
    faults: [setTo(workload, argument.path, `$(${name})`)],
    during: [setTo(secret, [], secret), setTo(workload, [...getContainerPath(workload), 'env', name], variable)],
    timing: 'bundled',
  };
};

/** A commit breaks a generated ConfigMap, and Argo CD prunes the previous one. */
export const breakGeneratedConfig: CaseOperator = (application, random) => {
  const configMaps = application.manifests.filter(({ kind }) => kind === 'ConfigMap');
  // Kustomize cannot rename a ConfigMap that a program reads through the API.
  const isMounted = (configMap: Manifest) =>
    application.manifests.some((manifest) => listReferences(manifest, getId(configMap)).length > 0);
  const settings = random.pick([knownFaults.crashingSetting, knownFaults.failingSetting])(application);
  const fault = drawFor(configMaps, settings, random);
  return fault && configMaps.every(isMounted) ? { faults: [fault], timing: 'alone', delivery: 'argo-cd' } : undefined;
};

/** Two objects are broken, usually by separate releases. */
export const breakTwoObjects: CaseOperator = (application, random) => {
  const [first, second] = [drawKnownFault(application, random), drawKnownFault(application, random)];
  if (first.object === second.object) return undefined;
  return { faults: [first, second], timing: random.chance(0.75) ? 'alone' : 'bundled' };
};
