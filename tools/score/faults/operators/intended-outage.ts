// What the operators for changes that fail requests on purpose have in common.
import type { Application } from '../applications/application.ts';
import type { Case } from '../case.ts';
import type { Change } from '../change.ts';
import { getField, getId, type Manifest } from '../manifests.ts';
import type { Random } from '../random.ts';
import { setTo } from './fields.ts';
import type { CaseOperator } from './operator.ts';

/** Returns the manifest with an ID such as `Service/web`. */
export type GetManifest = (id: string) => Manifest;

/** Lists the changes of the release that starts the outage. */
export type ListChanges = (get: GetManifest, random: Random, application: Application) => Change[];

/** Builds an operator that fits the applications with these names. The generator draws what `fixed` leaves open. */
export const planOutage =
  (names: readonly string[], listChanges: ListChanges, fixed: Partial<Case> = {}): CaseOperator =>
  (application, random) => {
    if (!names.includes(application.name)) return undefined;
    const get: GetManifest = (id) => {
      const manifest = application.manifests.find((item) => getId(item) === id);
      if (manifest === undefined) throw new Error(`${application.name} has no ${id}. Update the operator.`);
      return manifest;
    };
    return { during: listChanges(get, random, application), isOutageIntended: true, ...fixed };
  };

/** Sets an annotation of an object. */
export const annotate = (manifest: Manifest, key: string, value: string): Change =>
  setTo(manifest, ['metadata', 'annotations', key], value);

/** Records a reason in the annotation that `kubectl rollout history` shows. */
export const stateCause = (manifest: Manifest, cause: string): Change =>
  annotate(manifest, 'kubernetes.io/change-cause', cause);

/** Replaces the first occurrence of a text in a file of a ConfigMap. */
export function editFile(manifest: Manifest, file: string, text: string, replacement: string): Change {
  const source = String(getField(manifest, ['data', file]));
  if (!source.includes(text)) throw new Error(`${file} of ${getId(manifest)} has no "${text}". Update the operator.`);
  const change = setTo(manifest, ['data', file], source.replace(text, replacement));
  return { ...change, summary: `${JSON.stringify(text)} becomes ${JSON.stringify(replacement)}` };
}
