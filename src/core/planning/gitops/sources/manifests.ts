import { isRecord, type Json } from '../../../../contracts/common/json.ts';
import type { FieldPath, SourceChange, SourceEdit } from '../../../../contracts/gitops/source.ts';
import { parseImage } from '../../../../shared/kubernetes/image.ts';
import { formatFieldPath } from '../../../../views/changes/change.ts';
import { parsePointer } from '../../../platform/common/json.ts';
import { buildMergePatch, isSourceOf, readField, toPatchValue, withField } from '../../source-changes.ts';
import { type Checkout, cannotEdit } from './checkout.ts';
import { type Definition, findDefinition, type Layer, type Overlay } from './definitions.ts';
import { isImage } from './images.ts';
import { listPeers } from './release.ts';
import { endsInValue, parseYaml, printYaml, setYamlValue } from './yaml.ts';

/** A place that sets a field. */
interface Setter {
  layer: Layer;
  path: FieldPath;
  value: Json | undefined;
}

/** Lists that Kustomize does not merge in the way that `buildMergePatch` assumes. */
const unpatchableLists: readonly unknown[] = ['ports', 'topologySpreadConstraints', 'hostAliases'];

/**
 * Makes one change in plain manifests or a kustomization. It edits the place that decides the value. If that is shared
 * with other environments, it overrides the value in the overlay instead.
 */
export async function editManifests(checkout: Checkout, edit: SourceEdit, change: SourceChange): Promise<void> {
  const definition = await findDefinition(checkout, {
    ...edit,
    changes: edit.object.kind === 'ConfigMap' ? [change] : edit.changes,
  });
  const { manifest, patches, overlays } = definition;
  if (definition.origin === 'generator') return editGenerator(checkout, manifest, change);
  const setters = [manifest, ...patches].flatMap((layer) => listSetters(layer, change.path));
  const last = setters.at(-1);
  const value = overlays.reduce((current, overlay) => transform(overlay, definition, change, current), last?.value);
  checkCurrentValue(definition, change, value);
  const hasPeer = listPeers(edit.release, change).some(
    ({ image }) => parseImage(image).name === parseImage(change.before).name,
  );
  if (await editTransformer(checkout, definition, change, last?.value, hasPeer)) return;

  const place = last ?? { layer: manifest, path: change.path };
  const isRemovalFromPatch = change.after === undefined && place.layer !== manifest;
  const canEdit = !place.layer.isShared && !isRemovalFromPatch && hasElement(place.layer, place.path);
  if (canEdit) return writeLayer(checkout, place.layer, place.path, change.after);
  return overrideInOverlay(checkout, definition, change, last?.layer);
}

/** Changes a key of a generated ConfigMap. Its source is a whole file or, if the layer has content, that literal. */
async function editGenerator(checkout: Checkout, layer: Layer, { path, before, after }: SourceChange): Promise<void> {
  const { file, content, isShared } = layer;
  if (isShared) throw cannotEdit(`${file} is shared with other environments`);
  if (typeof before !== 'string' || typeof after !== 'string')
    throw cannotEdit(`${formatFieldPath(path)} is added or removed, and Mendgate only edits the keys of a generator`);
  await checkout.update(file, (text) => {
    const prefix = content === null ? '' : `${path.at(-1)}=`;
    const parts = text.split(prefix + before);
    if (parts.length === 2 && (content !== null || text === before)) return parts.join(prefix + after);
    throw cannotEdit(`${formatFieldPath(path)} is not in ${file} as it is in the cluster`);
  });
}

/** Returns the value of a field after all patches. Mappings are merged, as they are for custom resources. */
export function readDefinedValue({ manifest, patches }: Definition, path: FieldPath): Json | undefined {
  return patches.reduce(
    (value, layer) => {
      if (!Array.isArray(layer.content)) return mergeValues(value, readField(layer.content, path));
      return layer.content.reduce<Json | undefined>((current, operation) => {
        const keys = parsePointer(String(readField(operation, ['path']))) ?? [];
        if (readField(operation, ['op']) === 'test') return current;
        return readField(withField(withField({}, path, current), keys, readField(operation, ['value'])), path);
      }, value);
    },
    readField(manifest.content, path),
  );
}

/** Merges mappings, and replaces everything else. */
export function mergeValues(base: Json | undefined, override: Json | undefined): Json | undefined {
  if (override === undefined) return base;
  if (!isRecord(base) || !isRecord(override)) return override;
  const merged = Object.entries(override).map(([key, value]) => [key, mergeValues(readField(base, [key]), value)]);
  return { ...base, ...Object.fromEntries(merged) };
}

function listSetters(layer: Layer, path: FieldPath): Setter[] {
  if (!Array.isArray(layer.content)) {
    const value = readField(layer.content, path);
    const isDeleted = readField(value, ['$patch']) === 'delete';
    return value === undefined ? [] : [{ layer, path, value: isDeleted ? null : value }];
  }
  const pointer = path.map((segment) => (typeof segment === 'string' ? segment : String(segment.index)));
  return layer.content.flatMap((operation, index) => {
    if (!isRecord(operation) || operation.op === 'test') return [];
    const keys = parsePointer(String(operation.path)) ?? [];
    const overlaps = keys
      .slice(0, path.length)
      .every(
        (key, depth) =>
          key === pointer[depth] ||
          (key === '-' && readField([operation.value], path.slice(depth, depth + 1)) !== undefined),
      );
    if (!overlaps) return [];
    if (keys.length > path.length || operation.value === undefined)
      throw cannotEdit(`a JSON patch in ${layer.file} restructures ${formatFieldPath(path)}`);
    const location = [String(index), 'value', ...path.slice(keys.length)];
    return [{ layer, path: location, value: readField(layer.content, location) }];
  });
}

/** Returns the path of the list element that contains a field, such as its container. */
const getElementPath = (path: FieldPath): FieldPath =>
  path.slice(0, path.slice(0, -1).findLastIndex((segment) => typeof segment !== 'string') + 1);
const hasElement = ({ content }: Layer, path: FieldPath): boolean =>
  readField(content, getElementPath(path)) !== undefined;

/** A field that Git does not set has a server default, and can be added. */
function checkCurrentValue(
  { manifest, patches }: Definition,
  { path, before, after }: SourceChange,
  value: Json | undefined,
): void {
  const field = formatFieldPath(path);
  if (typeof value === 'string' && value !== before && value.includes('${'))
    throw cannotEdit(`${field} is set by a Flux variable`);
  if (value !== undefined && !isSourceOf(value, before))
    throw cannotEdit(`${field} differs between Git and the cluster: a sync is pending, or something else sets it`);
  if (value === undefined && (after === undefined || ![manifest, ...patches].some((layer) => hasElement(layer, path))))
    throw cannotEdit(`${field} does not come from ${manifest.file}`);
}

const isReplicas = ({ path }: SourceChange): boolean => formatFieldPath(path) === 'spec.replicas';

/** Applies an overlay's `replicas` and `images` to the value of a field. */
function transform(
  overlay: Overlay,
  { names }: Definition,
  change: SourceChange,
  value: Json | undefined,
): Json | undefined {
  if (isReplicas(change)) return overlay.replicas.findLast(({ name }) => names.includes(name))?.count ?? value;
  if (!isImage(change)) return value;
  const image = parseImage(value);
  const entry = overlay.images.find(({ name }) => name === image.name);
  if (entry === undefined) return value;
  const { tag, digest } = entry.newTag || entry.digest ? { tag: entry.newTag, digest: entry.digest } : image;
  return `${entry.newName ?? image.name}${tag ? `:${tag}` : ''}${digest ? `@${digest}` : ''}`;
}

/** Edits the `replicas` or `images` entry that decides the value. Returns false if there is none. */
async function editTransformer(
  checkout: Checkout,
  definition: Definition,
  change: SourceChange,
  original: Json | undefined,
  hasPeer: boolean,
): Promise<boolean> {
  const { overlays, names } = definition;
  const top = overlays.at(-1);
  if (top === undefined || !(isReplicas(change) || isImage(change))) return false;
  const render = (value: Json | undefined) =>
    overlays.slice(0, -1).reduce((current, overlay) => transform(overlay, definition, change, current), value);
  const inherited = parseImage(render(original)).name;
  const field = isImage(change) ? 'images' : 'replicas';
  const name = top[field].find((entry) => (isImage(change) ? [inherited] : names).includes(entry.name))?.name;
  if (name === undefined && transform(top, definition, change, change.after) !== change.after)
    throw cannotEdit(`the images in ${top.file} would replace the new image`);
  if (name === undefined && render(change.after) === change.after && render(original) === original) return false;
  // A new entry would also set the image of the other containers that have it.
  if (name === undefined && hasPeer) {
    await overrideInOverlay(checkout, definition, change, undefined);
    return true;
  }

  const image = parseImage(change.after);
  const values = isImage(change)
    ? {
        newTag: image.tag ?? (image.digest ? undefined : 'latest'),
        digest: image.digest,
        ...(image.name !== parseImage(change.before).name && { newName: image.name }),
      }
    : { count: change.after };
  const entry = { key: 'name', value: name ?? (isImage(change) ? inherited : (names[0] ?? '')), index: 0 };
  for (const [key, value] of Object.entries(values))
    await checkout.update(top.file, (text) => setYamlValue(text, 0, [field, entry, key], value));
  return true;
}

/** Extends the overlay's own patch of the object, or appends one. */
async function overrideInOverlay(
  checkout: Checkout,
  definition: Definition,
  change: SourceChange,
  decidedBy: Layer | undefined,
): Promise<void> {
  const { apiVersion, kind, names, namespace, patches, overlays } = definition;
  const top = overlays.at(-1);
  // Kustomize replaces the lists of custom resources as a whole, and applies `patchesJson6902` after `patches`.
  const isCustom = /argoproj\.io|fluxcd\.io/.test(apiVersion);
  const isUnpatchable = change.path.some(
    (segment) => unpatchableLists.includes(segment) || (isCustom && typeof segment !== 'string'),
  );
  const hasIndexes =
    top !== undefined && top.patchesJson6902.length > 0 && patches.some(({ content }) => Array.isArray(content));
  if (top === undefined || isUnpatchable || hasIndexes)
    throw cannotEdit(`${formatFieldPath(change.path)} cannot be overridden safely in the overlay`);
  const own = patches.at(-1);
  const isOwnRemoval = change.after === undefined && own === decidedBy;
  if (own !== undefined && !own.isShared && !Array.isArray(own.content) && !isOwnRemoval)
    return writeLayer(checkout, own, change.path, toPatchValue(change));
  const name = names.at(-2) ?? '';
  const target = { kind, name, ...(top.namespace === undefined && namespace !== undefined && { namespace }) };
  const entry = { target, patch: keepLineBreak(printYaml(buildMergePatch({ apiVersion, kind, name }, [change]))) };
  const count = top.patches.length;
  await checkout.update(top.file, (text) =>
    count === 0
      ? setYamlValue(text, 0, ['patches'], [entry])
      : setYamlValue(text, 0, ['patches', String(count)], entry),
  );
}

/** Kustomize trims an inline patch, which would remove the final line break of a file at its end. */
const keepLineBreak = (patch: string): string =>
  endsInValue(patch) ? `${patch}# This comment keeps Kustomize from trimming the line break above.\n` : patch;

function writeLayer(
  checkout: Checkout,
  { file, inline, document }: Layer,
  path: FieldPath,
  value: Json | undefined,
): Promise<void> {
  return checkout.update(file, (text) => {
    if (inline === undefined) return setYamlValue(text, document, path, value);
    const patch = String(readField(parseYaml(text, file)[0], inline));
    const edited = setYamlValue(patch, document, path, value);
    return setYamlValue(text, 0, inline, endsInValue(patch) ? edited : keepLineBreak(edited));
  });
}
