// A chart's values often hold the same value several times. This module decides which section is about a container.
import { isRecord, type Json } from '../../../../../contracts/common/json.ts';
import type { FieldPath, Release, ReleaseContainer } from '../../../../../contracts/gitops/source.ts';
import { readField } from '../../../source-changes.ts';
import { listImageForms } from '../images.ts';
import { toWords } from './nodes.ts';

/** The container that a value is looked for. For a field outside containers, it is the main one. */
export type Subject = Omit<ReleaseContainer, 'sameFields' | 'image'> & { image?: string; isContainerField: boolean };

/** How well a section of the values fits a container. */
export interface Fit {
  /** Higher for a section that is more specific. */
  rank: number;
  /** Whether the section's keys or image show that it is about the container. */
  isOwn: boolean;
  /** Whether it is named after something else, and does not have the container's image. */
  isForeign: boolean;
  /** Whether it is laid out like the workload itself, with the container's image under `containers` and its name. */
  isMirror: boolean;
}

/** Words that group values without naming a component. */
const groupingWords = new Set(
  toWords(
    'deployment statefulset daemonset cronjob stateful daemon set workload container init pod spec template apps main default'.split(
      ' ',
    ),
  ),
);
/** As one word, each of these would name a component. */
const groupingKeys: readonly unknown[] = ['controllers', 'services', 'components'];

/**
 * Rates a section for a container. Returns undefined if the section has another image.
 *
 * @param extraWords - The words of the value's own key, which may name the component too.
 */
export function rateSection(
  values: Json,
  section: FieldPath,
  subject: Subject,
  release: Release | undefined,
  extraWords: readonly string[] = [],
): Fit | undefined {
  const image = compareImage(readField(values, section), subject.image);
  if (image === 'other' && (subject.isContainerField || subject.isMain)) return undefined;
  const releaseWords = toWords(release?.names ?? []);
  const [workload, container] = [toWords([subject.workload]), toWords([subject.name])];
  const names = [...workload, ...container];
  const known = [...names, ...releaseWords, ...toWords([release?.chart ?? ''])];
  const words = [...toWords(section), ...extraWords];
  const isNamed = (word: string) => words.includes(word) || words.some((other) => isCompound(other, word, names));
  const isForeign = (key: FieldPath[number]) =>
    !groupingKeys.includes(key) &&
    toWords([key]).some(
      (word) => !groupingWords.has(word) && !known.some((name) => name === word || isCompound(word, name, known)),
    );
  // The part of a name after that of the release, such as `webhook`, says which component it is.
  const role =
    release === undefined ? [] : workload.filter((word) => !releaseWords.includes(word) && !groupingWords.has(word));
  const namesContainer = container.length > 0 && container.every(isNamed) && section.length + extraWords.length > 0;
  const isOnlyUser = release?.containers.filter((other) => other.image === subject.image).length === 1;
  const isMirror = image === 'same' && isMirrored(section, subject);
  const isSidecarSection = toWords(section).includes('init') && subject.isMain;
  const isNamedForIt =
    ![...section, ...extraWords].some(isForeign) &&
    !isSidecarSection &&
    role.every(isNamed) &&
    (subject.isMain || (namesContainer && container.some((word) => !workload.includes(word))));
  return {
    rank: new Set(names.filter(isNamed)).size + (image === 'same' ? 0.5 : 0),
    isOwn: isNamedForIt || (image === 'same' && isOnlyUser),
    isForeign: section.some(isForeign) && image !== 'same',
    isMirror,
  };
}

/** Whether a word such as `reposerver` is `part` joined with its neighbor. */
const isCompound = (word: string, part: string, words: readonly string[]): boolean =>
  words.some((other) => other !== part && (word === part + other || word === other + part));

function isMirrored(section: FieldPath, { name }: Subject): boolean {
  const [parent, key] = section.slice(-2);
  return (
    section.length > 2 &&
    (parent === 'containers' || parent === 'initContainers') &&
    key !== undefined &&
    toWords([key]).join() === toWords([name]).join()
  );
}

/** Compares the repository in a section's `image` with that of a container. */
function compareImage(section: Json | undefined, image: string | undefined): 'same' | 'other' | undefined {
  const value = readField(section, ['image']);
  const repository = isRecord(value) ? (value.repository ?? value.repo ?? value.name) : value;
  if (image === undefined || typeof repository !== 'string' || repository === '' || /\{\{|\$\{/.test(repository))
    return undefined;
  const [own, other] = [image, repository].map((text) => listImageForms(text)[0]?.text);
  return `/${own}`.endsWith(`/${other}`) ? 'same' : 'other';
}
