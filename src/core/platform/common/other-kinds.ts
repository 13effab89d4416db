// What masking needs to know about an object whose schema is unknown, such as a custom resource.
import { type ChildMapper, isRecord, mapChildren } from '../../../contracts/common/json.ts';
import { getShortKind } from '../../../contracts/kubernetes/any-kind.ts';
import { isPlaceholder, type Replacer } from './redaction.ts';

type OtherObject = Record<string, unknown> & { kind: string };

/** Whether a value is an object of an `OtherKind`, whose name includes its API group. */
export const isOtherObject = (value: unknown): value is OtherObject =>
  isRecord(value) && typeof value.kind === 'string' && value.kind.includes('.') && isRecord(value.metadata);

/** Whether a top-level field says which object it is, as opposed to being its content. */
export const isIdentityField = (field: string): boolean => /^(?:apiVersion|kind|metadata)$/.test(field);

const credentialKind = /secret|token|credential|password|key(?:pair)?s?$/i;
/** By the Kubernetes API conventions, these fields refer to another object or report a state. */
const keptField = /^(?:name|kind|apiVersion|namespace|secretName|conditions|phase|[a-z]\w{0,40}(?:Ref|Policy))$/;
/** The entries of these maps are values, whatever their names are. */
const valueMap = /^(?:data|stringData|encryptedData|annotations)$/;
const duration = /^(?:\d{1,4}[smh]){1,3}$/;

const isSecretManifest = (text: string): boolean =>
  /\bkind\\?["']? ?: ?\\?["']?Secret\b/.test(text) && /\b(?:data|stringData)\\?["']? ?:/.test(text);

/**
 * Hides the values of a kind that is named after credentials, and in any kind, a text that is the manifest of a Secret.
 * Masking by name and form would miss a credential that is a plain word.
 */
export function hideDeclaredSecrets(object: OtherObject, replace: Replacer): OtherObject {
  const hideIf = (isSecret: (text: string) => boolean) => {
    const visit = (value: unknown): unknown => {
      if (typeof value !== 'string') return mapChildren(value, visit);
      return isSecret(value) && !isPlaceholder(value) ? replace(value) : value;
    };
    return visit;
  };
  const hideAll = hideIf(() => true);
  const hideValues: ChildMapper = (value, field) => {
    if (valueMap.test(field) && !Array.isArray(value)) return hideAll(value);
    if (keptField.test(field)) return value;
    if (typeof value !== 'string') return mapChildren(value, hideValues);
    return duration.test(value) ? value : hideAll(value);
  };
  const hideField: ChildMapper = (value, field) =>
    field === 'metadata'
      ? mapChildren(value, (child, name) => (name === 'annotations' ? hideAll(child) : child))
      : hideValues(value, field);
  const hidden = credentialKind.test(getShortKind(object.kind)) ? mapChildren(object, hideField) : object;
  return hideIf(isSecretManifest)(hidden) as OtherObject;
}
