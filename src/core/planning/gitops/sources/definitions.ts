import * as z from 'zod';
import { Json } from '../../../../contracts/common/json.ts';
import type { FieldPath, SourceEdit } from '../../../../contracts/gitops/source.ts';
import { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { compilePattern } from '../../../platform/common/patterns.ts';
import { readField, withField } from '../../source-changes.ts';
import { type Checkout, cannotEdit, isRemote, resolvePath } from './checkout.ts';
import { parseYaml } from './yaml.ts';

const text = z.string().optional();
const list = <T extends z.ZodType>(item: T) =>
  z
    .array(item)
    .nullish()
    .transform((items) => items ?? []);
const Selector = z.object({ kind: text, name: text, namespace: text, labelSelector: text, annotationSelector: text });
const Patch = z.object({ path: text, patch: text, target: Selector.optional() });

/** Source: kustomize.config.k8s.io/v1beta1. */
const Kustomization = z.object({
  resources: list(z.string()),
  bases: list(z.string()),
  components: list(z.string()),
  namespace: text,
  namePrefix: text,
  nameSuffix: text,
  patchesStrategicMerge: list(z.string()),
  patches: list(Patch),
  patchesJson6902: list(Patch),
  images: list(z.object({ name: z.string(), newName: text, newTag: text, digest: text })),
  replicas: list(z.object({ name: z.string(), count: z.number() })),
  configMapGenerator: list(
    z.object({ name: z.string(), namespace: text, files: list(z.string()), literals: list(z.string()) }),
  ),
  helmCharts: list(
    z.object({
      name: text,
      releaseName: text,
      valuesFile: text,
      additionalValuesFiles: list(z.string()),
      valuesInline: Json.optional(),
    }),
  ),
});

/** A kustomization file. */
export type Overlay = z.infer<typeof Kustomization> & { file: string; directory: string };

/** A manifest, strategic merge patch or JSON patch. */
export interface Layer {
  file: string;
  /** The field of the file that holds the YAML text, for an inline patch. */
  inline?: FieldPath;
  document: number;
  content: Json;
  /** Whether it may also apply to other objects or environments. */
  isShared: boolean;
}

/** Everything in a repository that contributes to one object. Layers and overlays are in the order of application. */
export interface Definition {
  apiVersion: string;
  kind: string;
  /** The original name, then the name after each overlay. */
  names: string[];
  namespace: string | undefined;
  manifest: Layer;
  patches: Layer[];
  overlays: Overlay[];
  /**
   * Absent for a manifest in the repository. `generator` is a ConfigMap whose manifest is the file or literal of the wanted key.
   * `remote` stands for whatever a remote base or chart renders, and its manifest is assumed to have the live values.
   */
  origin?: 'generator' | 'remote';
}

interface Search {
  checkout: Checkout;
  edit: SourceEdit;
  /** Bounds the work for kustomizations that include each other. */
  visits: number;
}

const maxVisits = 500;
/** The kinds that can be patched without reading their manifest. */
const apiVersions = new Map([
  ['Deployment', 'apps/v1'],
  ['StatefulSet', 'apps/v1'],
  ['DaemonSet', 'apps/v1'],
  ['CronJob', 'batch/v1'],
]);

/** Finds the one definition of an object in plain manifests or a kustomization. */
export async function findDefinition(checkout: Checkout, edit: SourceEdit): Promise<Definition> {
  const { directory = '', object } = edit;
  const search = { checkout, edit, visits: 0 };
  let all = await loadDirectory(search, directory);
  for (const component of edit.components ?? []) all = await loadDirectory(search, component, all);
  const matching = all.filter(({ names, namespace, origin }) => {
    const effective = edit.targetNamespace ?? namespace ?? edit.defaultNamespace ?? object.namespace;
    const hashless = origin === 'generator' ? object.name.replace(/-[a-z0-9]{10}$/, '') : undefined;
    const isNamed = [object.name, hashless].includes(names.at(-1));
    return isNamed && (object.namespace === undefined || effective === object.namespace);
  });
  const local = matching.filter(({ origin }) => origin !== 'remote');
  // A patch in the last overlay applies to the objects of all remote bases.
  const remote = [...Map.groupBy(matching, ({ overlays }) => overlays.at(-1)).values()].map(([first]) => first);
  const [found, other] = local.length > 0 ? local : remote;
  const label = `${object.kind} ${object.name}`;
  if (found === undefined) throw cannotEdit(`no manifest under /${directory} defines ${label}`);
  if (other !== undefined) throw cannotEdit(`both ${found.manifest.file} and ${other.manifest.file} define ${label}`);
  // A base may be included twice under different names.
  const uses = all.filter(
    ({ manifest }) => manifest.file === found.manifest.file && manifest.document === found.manifest.document,
  );
  const { length } = found.overlays;
  const share = (layer: Layer) => ({
    ...layer,
    isShared: layer.isShared || uses.some((use) => use !== found && isUsedBy(layer, use)),
  });
  // The managing object's components are not part of the directory, so its own kustomization takes new patches.
  const overlays = found.overlays.filter(
    (overlay, index) =>
      index < length - (edit.components?.length ?? 0) || overlay.images.length + overlay.replicas.length > 0,
  );
  return { ...found, overlays, manifest: share(found.manifest), patches: found.patches.map(share) };
}

const isUsedBy = ({ file }: Layer, { manifest, patches }: Definition): boolean =>
  [manifest, ...patches].some((layer) => layer.file === file);

/** Lists the objects that an overlay creates without a manifest in the repository. */
async function loadGenerated(search: Search, overlay: Overlay): Promise<Definition[]> {
  const { object, changes, inline } = search.edit;
  const define = (name: string, manifest: Layer) => ({
    apiVersion: apiVersions.get(object.kind) ?? 'v1',
    kind: object.kind,
    names: [name],
    namespace: undefined,
    manifest,
    patches: [],
    overlays: [],
  });
  if (object.kind === 'ConfigMap') {
    const key = (inline ?? changes[0])?.path.at(-1);
    return overlay.configMapGenerator.flatMap(({ name, namespace, files, literals }) => {
      const inFiles = files.flatMap((entry) => {
        const [own = '', path = own] = entry.split('=');
        return own.split('/').at(-1) === key ? { file: resolvePath(overlay.directory, path), content: null } : [];
      });
      const inLiterals = literals
        .filter((literal) => inline === undefined && literal.startsWith(`${key}=`))
        .map((content) => ({ file: overlay.file, content }));
      return [...inFiles, ...inLiterals].map((place): Definition => {
        const manifest = { ...place, document: 0, isShared: isOutside(search, place.file) };
        return { ...define(name, manifest), namespace, origin: 'generator' };
      });
    });
  }
  if (inline !== undefined) return [];
  const hasRemote = overlay.helmCharts.length > 0 || [...overlay.resources, ...overlay.bases].some(isRemote);
  if (!hasRemote || !apiVersions.has(object.kind)) return [];
  const content = changes.reduce<Json>((manifest, { path, before }) => {
    const renamed = overlay.images.find(
      ({ newName }) => newName && String(before).split(/[:@](?!.*\/)/)[0] === newName,
    );
    return withField(manifest, path, renamed?.name ?? before ?? null) ?? null;
  }, {});
  return [{ ...define(object.name, { file: overlay.file, document: -1, content, isShared: true }), origin: 'remote' }];
}

/** @param inherited - The objects that a component applies to. */
async function loadDirectory(search: Search, directory: string, inherited: Definition[] = []): Promise<Definition[]> {
  if (++search.visits > maxVisits) throw cannotEdit('the kustomizations include each other, or there are too many');
  const entries = await search.checkout.list(directory);
  const kustomization = entries.find(({ name }) => /^(?:kustomization\.ya?ml|Kustomization)$/.test(name));
  if (kustomization !== undefined)
    return loadOverlay(search, directory, resolvePath(directory, kustomization.name), inherited);
  const found = entries.map(({ name, isDirectory }) => {
    if (isDirectory)
      return search.edit.recursive && !name.startsWith('.') ? loadDirectory(search, resolvePath(directory, name)) : [];
    return /\.(?:ya?ml|json)$/.test(name) ? loadResource(search, resolvePath(directory, name)) : [];
  });
  return [...inherited, ...(await Promise.all(found)).flat()];
}

async function loadResource(search: Search, file: string): Promise<Definition[]> {
  const source = await search.checkout.read(file);
  if (source === undefined) return loadDirectory(search, file);
  const { kind } = search.edit.object;
  if (!source.includes(kind)) return [];
  return parseYaml(source, file).flatMap((content, document) => {
    const object = KubeObject.safeParse(content).data;
    if (object?.kind !== kind) return [];
    const manifest = { file, document, content, isShared: isOutside(search, file) };
    const { name, namespace } = object.metadata;
    return [{ apiVersion: object.apiVersion, kind, names: [name], namespace, manifest, patches: [], overlays: [] }];
  });
}

const isOutside = ({ edit: { directory } }: Search, file: string): boolean =>
  Boolean(directory) && !file.startsWith(`${directory}/`);

async function loadOverlay(
  search: Search,
  directory: string,
  file: string,
  inherited: Definition[],
): Promise<Definition[]> {
  const parsed = Kustomization.safeParse(parseYaml((await search.checkout.read(file)) ?? '', file)[0]);
  if (!parsed.success) throw cannotEdit(`${file} is not a valid kustomization`);
  const overlay = { ...parsed.data, file, directory };
  const local = [...overlay.resources, ...overlay.bases].filter((path) => !isRemote(path));
  const loaded = await Promise.all(local.map((path) => loadResource(search, resolvePath(directory, path))));
  let definitions = [...inherited, ...loaded.flat(), ...(await loadGenerated(search, overlay))];
  for (const path of overlay.components)
    definitions = await loadDirectory(search, resolvePath(directory, path), definitions);
  if (definitions.length === 0) return [];
  const patches = await loadPatches(search, overlay);
  return definitions.map((definition) => ({
    ...definition,
    names: [...definition.names, `${overlay.namePrefix ?? ''}${definition.names.at(-1)}${overlay.nameSuffix ?? ''}`],
    namespace: overlay.namespace ?? definition.namespace,
    patches: [...definition.patches, ...patches.flatMap((patch) => selectPatch(patch, definition, definitions))],
    overlays: [...definition.overlays, overlay],
  }));
}

type TargetedLayer = Layer & { target: z.infer<typeof Selector> | undefined };

async function loadPatches(search: Search, overlay: Overlay): Promise<TargetedLayer[]> {
  const entries: (z.infer<typeof Patch> & { inline: FieldPath })[] = [
    ...overlay.patchesStrategicMerge.map((entry, index) => ({
      ...(entry.includes('\n') ? { patch: entry } : { path: entry }),
      inline: ['patchesStrategicMerge', String(index)],
    })),
    ...(['patches', 'patchesJson6902'] as const).flatMap((field) =>
      overlay[field].map((entry, index) => ({ ...entry, inline: [field, String(index), 'patch'] })),
    ),
  ];
  const layers = entries.map(async ({ path, patch, target, inline }) => {
    const location =
      path === undefined ? { file: overlay.file, inline } : { file: resolvePath(overlay.directory, path) };
    const source = path === undefined ? patch : await search.checkout.read(location.file);
    const isShared =
      isOutside(search, location.file) ||
      (path !== undefined && entries.filter((entry) => entry.path === path).length > 1);
    return parseYaml(source ?? '', location.file).map((content, document) => ({
      ...location,
      document,
      content,
      target,
      isShared,
    }));
  });
  return (await Promise.all(layers)).flat();
}

/** Label selectors are not evaluated. Such a patch is assumed to apply, and is never edited. */
function selectPatch(patch: TargetedLayer, definition: Definition, all: readonly Definition[]): Layer[] {
  if (!isTarget(patch, definition)) return [];
  const { target } = patch;
  const isBroad = target !== undefined && Boolean(!target.name || target.labelSelector || target.annotationSelector);
  return [
    {
      ...patch,
      isShared:
        patch.isShared ||
        isBroad ||
        all.filter((other) => other.origin !== 'remote' && isTarget(patch, other)).length > 1,
    },
  ];
}

function isTarget({ target, content }: TargetedLayer, { kind, names, namespace, manifest }: Definition): boolean {
  const object = KubeObject.safeParse(content).data;
  const selector = target ?? (object && { ...object.metadata, kind: object.kind });
  if (selector === undefined) return false;
  const matches = (pattern: string | undefined, values: unknown[]) =>
    !pattern || values.some((value) => compilePattern(pattern).matches(String(value ?? 'default')));
  const namespaces = [namespace, readField(manifest.content, ['metadata', 'namespace'])];
  return matches(selector.kind, [kind]) && matches(selector.name, names) && matches(selector.namespace, namespaces);
}
