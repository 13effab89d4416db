import type { PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { listKnown } from '../../actions/edit.ts';
import { describeAppliedMigration } from '../../actions/workloads/rollback-checks.ts';
import { listAllContainers, listItems } from '../../actions/workloads/workload.ts';
import { asRecord } from '../../model/cluster-state/parse.ts';
import { findContainer } from '../../model/configuration/environment.ts';
import { findSimilarName } from '../../model/configuration/nearest-name.ts';
import { getRegistry } from '../../model/pods/image-pulls.ts';
import { isReady } from '../../model/pods/pod-state.ts';
import { askFor, type Fix, type FixValues, findOnly } from '../fix.ts';
import { asText, listReadyNeighbors, onWorkload, type WorkloadContext } from './workloads.ts';

/** What another image must differ in to avoid a failed pull. */
type Fault = 'image' | 'repository' | 'registry';

/** Restores the image of the last healthy revision. */
export const restoreImage = (fault: Fault): Fix => ({
  action: 'workload.set-image',
  derive: onWorkload((context) => {
    const { container, previous, lastGood, template, cluster, workload } = context;
    const image = previous?.image;
    if (lastGood === undefined || image === undefined || !avoidsFailure(context, fault, image)) return undefined;
    const sharing = listAllContainers(template).filter((other) => other.image === container.image);
    if (sharing.some(({ name }) => findContainer(lastGood.template, name)?.image !== image)) return undefined;
    if (describeAppliedMigration(cluster, workload) !== undefined) return undefined;
    return {
      params: { container: container.name, image },
      source: 'history',
      reason: `Revision ${lastGood.number} ran this image.`,
    };
  }),
});

/** Another tag does not help if the whole registry or repository is the problem. */
function avoidsFailure({ container: { image: current = '' } }: WorkloadContext, fault: Fault, image: string): boolean {
  if (fault === 'registry') return getRegistry(image) !== getRegistry(current);
  const [before, after] = [parseImage(current), parseImage(image)];
  return before.repository !== after.repository || (fault === 'image' && before.version !== after.version);
}

/** Splits an image reference. `prefix` ends with a slash, and `version` starts with `:` or `@`. */
function parseImage(image: string) {
  const short = image.replace(/^docker\.io\/(?:library\/)?/, '');
  const prefix = short.slice(0, short.lastIndexOf('/') + 1);
  const [name = ''] = short.slice(prefix.length).split(/[:@]/);
  const repository = prefix + name;
  return { prefix, name, repository, version: short.slice(repository.length) || ':latest' };
}

const listRunningImages = (context: WorkloadContext): string[] =>
  listReadyNeighbors(context)
    .flatMap(listAllContainers)
    .flatMap(({ image }) => image ?? []);

const listCachedImages = ({ cluster }: WorkloadContext): string[] =>
  listKnown(cluster, 'Node', undefined)
    .flatMap(({ status }) => listItems(asRecord(status).images))
    .flatMap(({ names }) => (Array.isArray(names) ? names.map(String) : []))
    .filter((name) => !name.includes('@'));

/** Finds the one image that differs only in its tag, only in its registry, or by a misspelled name. */
function findIntendedImage(context: WorkloadContext, fault: Fault, images: readonly string[]): string | undefined {
  const wrong = parseImage(context.container.image ?? '');
  const known = [...new Set(images)]
    .filter((image) => avoidsFailure(context, fault, image))
    .map((image) => ({ image, ...parseImage(image) }));
  const otherTags = known.filter(({ repository }) => repository === wrong.repository);
  if (otherTags.length > 0) return findOnly(otherTags)?.image;
  const sameTag = known.filter(({ version }) => version === wrong.version);
  const similar = findSimilarName(
    wrong.name,
    sameTag.map(({ name }) => name),
  );
  return findOnly(
    sameTag.filter(({ name, prefix }) => name === wrong.name || (name === similar && prefix === wrong.prefix)),
  )?.image;
}

/** Fewer images than this do not show that an application releases its services together. */
const minReleaseImages = 3;

/** If the other services all run `<prefix>/<own name>:<one tag>`, returns the image that this one would have. */
function findReleaseImage(context: WorkloadContext): string | undefined {
  const wrong = parseImage(context.container.image ?? '');
  const { name } = context.analysis.object;
  const peers = listReadyNeighbors(context).flatMap(({ metadata, spec }) =>
    spec.containers
      .map(({ image = '' }) => parseImage(image))
      .filter((image) => image.prefix !== '' && metadata.name.startsWith(`${image.name}-`)),
  );
  const images = [...Map.groupBy(peers, ({ prefix }) => prefix)].flatMap(([prefix, group]) => {
    const version = findOnly(group.map((image) => image.version));
    if (version === undefined || new Set(group.map((image) => image.name)).size < minReleaseImages) return [];
    const isSameService = wrong.name.includes(name) || findSimilarName(wrong.name, [name]) !== undefined;
    return isSameService && (prefix === wrong.prefix || version === wrong.version)
      ? [`${prefix}${name}${version}`]
      : [];
  });
  return findOnly(images);
}

/** Sets an image that is inferred from other pods and from the nodes, or asks for one. */
export const inferImage = (fault: Fault): Fix => ({
  action: 'workload.set-image',
  derive: onWorkload((context) => {
    const { container, pods, previous, template, workload } = context;
    const params = { container: container.name };
    const toFix = (image: string | undefined, reason: string): FixValues | undefined =>
      image !== undefined && avoidsFailure(context, fault, image)
        ? { params: { ...params, image }, source: 'estimate', reason }
        : undefined;
    const own = pods.filter(isReady).flatMap((pod) => findContainer(pod, container.name)?.image ?? []);
    const fix =
      toFix(findOnly(own), 'Ready pods of this workload run this image.') ??
      toFix(
        findIntendedImage(context, fault, listRunningImages(context)),
        'It is the only near-identical image that ready pods in the namespace run.',
      ) ??
      toFix(
        findReleaseImage(context),
        'The other services in the namespace all use this registry, naming and tag. The image itself was not observed.',
      ) ??
      toFix(
        findIntendedImage(context, fault, listCachedImages(context)),
        'It is the only near-identical image on the nodes.',
      );
    const isSeenFailing = pods.some(
      (pod) => !isReady(pod) && findContainer(pod, container.name)?.image === fix?.params.image,
    );
    // A version that this workload is not known to have run could damage its data.
    const hasData =
      workload.object.kind === 'StatefulSet' ||
      listItems(template.spec.volumes).some((volume) => volume.persistentVolumeClaim);
    if (fix !== undefined && previous === undefined && !isSeenFailing && !hasData) return fix;
    if (fault !== 'image') return undefined;
    const suggestions = fix === undefined || isSeenFailing ? [] : [String(fix.params.image)];
    return askFor(params, {
      name: 'image',
      description: `The image to run instead of ${container.image}`,
      suggestions,
    });
  }),
});

const listSecretNames = ({ spec }: Pick<PodTemplate, 'spec'>): string[] =>
  listItems(spec.imagePullSecrets).flatMap(({ name }) => asText(name) ?? []);

/** Adds the pull secret that ready pods use for the same registry path, or asks for one. */
export const addPullSecret: Fix = {
  action: 'workload.set-pull-secret',
  derive: onWorkload((context) => {
    const { image: failing = '' } = context.container;
    // Pods also get the pull secrets of their ServiceAccount.
    const tried = [context.template, ...context.pods.filter((pod) => !isReady(pod))].flatMap(listSecretNames);
    const working = listReadyNeighbors(context)
      .filter((pod) =>
        listAllContainers(pod).some(({ image = '' }) => parseImage(image).prefix === parseImage(failing).prefix),
      )
      .flatMap(listSecretNames)
      .filter((name) => !tried.includes(name));
    const name = findOnly(working);
    if (name !== undefined)
      return {
        params: { name },
        source: 'estimate',
        reason: 'Ready pods in the namespace pull from the same registry path with this Secret.',
      };
    return askFor(
      {},
      {
        name: 'name',
        description: `The name of an existing pull secret for ${getRegistry(failing)}`,
        suggestions: [...new Set(working)],
      },
    );
  }),
};
