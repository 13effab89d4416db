import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { FieldChange } from '../../contracts/remediation/step.ts';
import { asRecord } from '../evidence/state/parse.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { applyChanges } from './patch.ts';

/** The annotations of a pod template that Mendgate writes to restart the pods. */
export const restartAnnotations = ['mendgate/config-checksum', 'kubectl.kubernetes.io/restartedAt'];

/** Whether changes do nothing but restart the pods of a workload, whichever action has drafted them. */
export const isOnlyRestart = (object: KubeObject, changes: FieldChange[]): boolean =>
  changes.length > 0 &&
  changes.every(({ path }) => path.startsWith('/spec/template/metadata')) &&
  isJsonEqual(getOtherMetadata(object), getOtherMetadata(applyChanges(object, changes)));

/** Returns the metadata of a pod template without the annotations of restarts. */
function getOtherMetadata({ spec }: KubeObject) {
  const metadata = asRecord(asRecord(asRecord(spec).template).metadata);
  const others = Object.entries(asRecord(metadata.annotations)).filter(([name]) => !restartAnnotations.includes(name));
  return { ...metadata, annotations: Object.fromEntries(others) };
}
