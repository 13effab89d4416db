import type { Json } from '../../../../../contracts/common/json.ts';
import type { SourceChange, SourceEdit } from '../../../../../contracts/gitops/source.ts';
import { formatFieldPath } from '../../../../../views/changes/change.ts';
import { findContainer } from '../../../helm-conventions.ts';
import { isSourceOf, readField } from '../../../source-changes.ts';
import { isImage } from '../images.ts';
import { getInnerPath } from '../release.ts';
import { listNodes } from './nodes.ts';
import { isWorkload, listPlaces, type Place } from './places.ts';
import { type Fit, rateSection, type Subject } from './sections.ts';
import { getKind, traceField } from './templates.ts';

/** Changes to Helm values. */
export interface ValueEdit {
  changes: SourceChange[];
  /** Whether the values already have a place for each field, in a section that is about the container. */
  isLikely: boolean;
}

/** What is known about a chart. Both lists are empty if it is not in the repository. */
export interface Chart {
  templates: readonly string[];
  /** The keys of the values that go to subcharts. */
  subcharts: readonly string[];
}

type Target = Pick<SourceEdit, 'object' | 'changes' | 'release'>;
type RatedPlace = Place & Fit;

const maxEdits = 4;
const bases: readonly Place['basis'][] = ['value', 'block', 'guess'];

/** Lists the ways to make an object's changes in its Helm values, most likely first. */
export function traceValues(
  values: Json,
  target: Target,
  chart: Chart = { templates: [], subcharts: [] },
): ValueEdit[] {
  const overrides = ['fullnameOverride', 'nameOverride']
    .map((key) => readField(values, [key]))
    .filter((name) => typeof name === 'string');
  const hasOneWorkload =
    chart.subcharts.length === 0 &&
    chart.templates.filter((text) => isWorkload(getKind(text) ?? '')).length === 1 &&
    target.release?.containers.every(({ workload }) => workload === target.object.name);
  const release = target.release && {
    ...target.release,
    names: [...target.release.names, ...overrides, ...(hasOneWorkload ? [target.object.name] : [])],
  };
  const perChange = target.changes.map((change) => traceChange(values, { ...target, release }, chart, change));
  if (perChange.some(({ length }) => length === 0)) return [];
  // Several fields are often in the same section, so all move to their next place together before each does alone.
  const combinations = Array.from({ length: maxEdits }, (_, index) =>
    [undefined, ...perChange].map((only) =>
      perChange.flatMap((edits) => ((only ?? edits) === edits ? edits[index] : undefined) ?? edits.slice(0, 1)),
    ),
  ).flat();
  const merged = combinations.map((chosen) => {
    const changes = new Map(chosen.flatMap((edit) => edit.changes).map((item) => [formatFieldPath(item.path), item]));
    return { changes: [...changes.values()], isLikely: chosen.every((edit) => edit.isLikely) };
  });
  return listDistinct(merged);
}

const listDistinct = (edits: readonly ValueEdit[]): ValueEdit[] =>
  [...Map.groupBy(edits, ({ changes }) => changes.map(({ path }) => formatFieldPath(path)).join()).values()]
    .flatMap((group) => group.slice(0, 1))
    .slice(0, maxEdits);

function traceChange(values: Json, target: Target, chart: Chart, change: SourceChange): ValueEdit[] {
  const { object, release } = target;
  const container = findContainer(change.path);
  const own = release?.containers.find(
    ({ workload, name, isMain }) => workload === object.name && (container ? name === container.value : isMain),
  );
  const subject: Subject = {
    workload: object.name,
    name: String(container?.value ?? ''),
    isMain: container === undefined || (container.index === 0 && !change.path.includes('initContainers')),
    ...(isImage(change) && { image: String(change.before) }),
    ...own,
    isContainerField: container !== undefined,
  };
  const nodes = listNodes(values);
  const places = listPlaces({ values, nodes, kind: object.kind, change });
  const ranked = rankPlaces(values, places, subject, target, change);
  return listDistinct([
    ...findPrinted(values, object.kind, chart, change),
    ...ranked.map((place) => ({ changes: place.changes, isLikely: isLikely(place) })),
  ]);
}

const isLikely = ({ basis, isOwn, isDistinctive }: RatedPlace): boolean =>
  basis !== 'guess' && (isOwn || isDistinctive === true);

/** Puts the most specific section first, and within it a value before a new key. */
function rankPlaces(
  values: Json,
  places: readonly Place[],
  subject: Subject,
  { release }: Target,
  change: SourceChange,
): RatedPlace[] {
  const inner = formatFieldPath(getInnerPath(change.path));
  const rated = places.flatMap((place): RatedPlace[] => {
    const fit = rateSection(values, place.section, subject, release, place.extraWords);
    if (fit === undefined || (place.basis === 'guess' && fit.isForeign && place.isDistinctive === undefined)) return [];
    const mirrored = subject.isContainerField
      ? fit
      : rateSection(values, [...place.section, 'containers', subject.name], subject, release);
    const isMirror = mirrored?.isMirror === true && mirrored.isOwn;
    // Values that are laid out like the workload use its field names.
    const key = formatFieldPath(place.changes[0]?.path.slice(place.section.length) ?? []);
    const hasProbe =
      /^probes\.\w+\.spec\.\w+$/.test(key) &&
      readField(values, [...place.section, ...key.split('.').slice(0, 2), 'enabled']) === true;
    const isKnownKey = (key === inner && /^(?:replicas$|resources\b)/.test(key)) || hasProbe || key === 'image.tag';
    const basis = isMirror && isKnownKey && place.basis === 'guess' ? 'block' : place.basis;
    return [{ ...place, ...fit, ...(isMirror && { isMirror, isOwn: true, rank: mirrored.rank }), basis }];
  });
  const score = (place: RatedPlace) => [
    Number(isLikely(place)),
    Number(place.basis === 'value' && place.isOwn),
    Number(place.isOwn && place.basis !== 'guess'),
    Number(place.basis === 'value'),
    Number(place.isOwn),
    place.rank,
    -bases.indexOf(place.basis),
    -place.section.length,
  ];
  const compare = (a: number[], b: number[]) => a.map((value, index) => (b[index] ?? 0) - value).find(Boolean) ?? 0;
  return rated
    .map((place) => ({ place, score: score(place) }))
    .sort((a, b) => compare(a.score, b.score))
    .map(({ place }) => place);
}

/** Finds the value that the only template of the kind prints at the field. */
function findPrinted(values: Json, kind: string, { templates, subcharts }: Chart, change: SourceChange): ValueEdit[] {
  const [template, other] = templates.filter((text) => getKind(text) === kind);
  if (template === undefined || other !== undefined || subcharts.length > 0) return [];
  const found = traceField(template, change).filter((changes) =>
    changes.every(({ path, before }) => isSourceOf(readField(values, path), before)),
  );
  return found.length === 1 ? found.map((changes) => ({ changes, isLikely: true })) : [];
}
