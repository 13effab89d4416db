// Masking judges a value by its name and form, which misses a credential that is a plain word. Some custom resources
// say themselves that they hold credentials, so there the values are hidden whatever they look like.
import { type ChildMapper, mapChildren } from '../../../contracts/common/json.ts';
import { getShortKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { hide } from '../../platform/common/redaction.ts';

const credentialKind = /secret|token|credential|password|key(?:pair)?s?$/i;
/** By the Kubernetes API conventions, these fields refer to another object or report a state. */
const keptField = /^(?:name|kind|apiVersion|namespace|conditions|phase|[a-z]\w{0,40}(?:Ref|Policy))$|^secretName$/;
/** The entries of these maps are values, whatever their names are. */
const valueMap = /^(?:data|stringData|encryptedData|annotations)$/;
const duration = /^(?:\d{1,4}[smh]){1,3}$/;

const isSecretManifest = (text: string): boolean =>
  /\bkind\\?["']? ?: ?\\?["']?Secret\b/.test(text) && /\b(?:data|stringData)\\?["']? ?:/.test(text);

const hideAll = (value: unknown): unknown => (typeof value === 'string' ? hide(value) : mapChildren(value, hideAll));

const hideValues: ChildMapper = (value, field) => {
  if (valueMap.test(field) && !Array.isArray(value)) return hideAll(value);
  if (keptField.test(field)) return value;
  if (typeof value === 'string') return duration.test(value) ? value : hide(value);
  return mapChildren(value, hideValues);
};

const hideManifests = (value: unknown): unknown =>
  typeof value === 'string' ? (isSecretManifest(value) ? hide(value) : value) : mapChildren(value, hideManifests);

/** Hides the values of a kind that is named after credentials, and in any kind, a text that is the manifest of a Secret. */
export function hideCredentials(object: KubeObject): KubeObject {
  const { metadata, ...content } = hideManifests(object) as KubeObject;
  if (!credentialKind.test(getShortKind(object.kind))) return { ...content, metadata } as KubeObject;
  const annotations = metadata.annotations && { annotations: hideAll(metadata.annotations) };
  return { ...(mapChildren(content, hideValues) as object), metadata: { ...metadata, ...annotations } } as KubeObject;
}
