// Recognizes the edits of a security context that only take privileges from a pod, as Pod Security admission demands.

import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { listFields } from '../../../evidence/changes/fields.ts';
import type { Edit } from './effects.ts';
import { isOpaqueKind } from './reserved.ts';

/** Matches a setting in the security context of a pod template, or of one of its containers. */
const contextField =
  /^(?<pod>spec\.(?:jobTemplate\.spec\.)?template\.spec)\.(?:(?:containers|initContainers)\.\*\.)?securityContext\.(?<setting>.+)$/;

/**
 * Whether an edit leaves a pod with no privilege that it lacks now.
 *
 * @param object - The whole object before the plan, because a container's setting replaces that of its pod.
 */
export function tightensSecurityContext({ resource, field }: Edit, object: KubeObject | undefined): boolean {
  const { pod, setting } = contextField.exec(field.schema)?.groups ?? {};
  if (setting === undefined || object === undefined || isOpaqueKind(resource.kind)) return false;
  const { after } = field;
  const present = field.before ?? listFields(object).get(`${pod}.securityContext.${setting}`)?.text;
  switch (setting) {
    case 'runAsNonRoot':
    case 'readOnlyRootFilesystem':
      return after === 'true';
    case 'allowPrivilegeEscalation':
      return after === 'false';
    case 'privileged':
      return after !== 'true';
    case 'capabilities.add.*':
      return after === undefined;
    case 'capabilities.drop.*':
      return present === undefined || after === 'ALL';
    // A profile of the node can be stricter than the default.
    case 'seccompProfile.type':
    case 'appArmorProfile.type':
      return after === 'RuntimeDefault' && present !== 'Localhost';
    // To go from one unprivileged user to another is a change of identity.
    case 'runAsUser':
    case 'runAsGroup':
      return /^[1-9]\d{0,8}$/.test(after ?? '') && [undefined, '0', after].includes(present);
    default:
      return false;
  }
}
