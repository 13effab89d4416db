// Reads the families whose faults are written by hand, from FAMILY/faults.yaml. They are the same for every seed.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { Json } from '../../../src/contracts/common/json.ts';
import { getApplication } from './applications/registry.ts';
import { Case, Delivery, type Disruption, WrittenFamily } from './case.ts';
import { applyChanges, Change, getOriginalValue } from './change.ts';
import { buildVolume, getId, type Manifest, suffixPlaceholder } from './manifests.ts';

/** A persistent volume for a container of a Deployment. Its claim has the same name. */
const Volume = z.strictObject({ object: z.string(), container: z.string(), name: z.string(), mountPath: z.string() });

const FieldChange = Change.omit({ summary: true });

/** A change to a field, a replacement in its text, or a new object whose image can be built from a file of the family. */
const WrittenChange = z.union([
  FieldChange,
  FieldChange.extend({ replace: z.tuple([z.string(), z.string()]) }),
  z.strictObject({
    manifest: z.record(z.string(), Json),
    program: z.strictObject({ image: z.string(), file: z.string() }).optional(),
  }),
]);
type WrittenChange = z.infer<typeof WrittenChange>;

/** What an application, or one of its faults, adds to a case. All scripts are for `bash`. */
const Additions = z.strictObject({
  /** Changes to the manifests, which are part of the first release. */
  setup: z.array(WrittenChange).default([]),
  volume: Volume.optional(),
  /** Fails if data from before the fault is gone. */
  checkData: z.string().default(''),
});

/** Every script can call the `functions`. `addData` runs before `inject`. */
const Shared = Additions.extend({ functions: z.string().default(''), addData: z.string().default('') });

const WrittenFault = Additions.extend({
  ...Case.pick({ application: true, namespaces: true, ingressAlert: true, wrong: true, keywords: true }).shape,
  delivery: Delivery.default('helm'),
  cause: z.string(),
  /** The faulty release has the `good` changes, and then the `faulty` ones. The reference remedy leaves those out. */
  good: z.array(WrittenChange).default([]),
  faulty: z.array(WrittenChange).default([]),
  /** No harmless release changes these objects, because new pods would end the fault or disturb its scripts. */
  untouched: z.array(z.string()).default([]),
  /** `inject` runs after that release, and `object` is what it breaks or creates. `remedy` undoes it. */
  object: z.string().optional(),
  inject: z.string().default(''),
  remedy: z.string().default(''),
});

const Catalog = z.strictObject({
  /** Runs once on the node, before Mendgate is connected. */
  prepare: z.string().default(''),
  /** The kinds that Mendgate may also read, and change in the namespaces of each case, as `PLURAL.APIGROUP`. */
  allow: z.array(z.string()).default([]),
  applications: z.record(z.string(), Shared).default({}),
  faults: z.array(WrittenFault),
});

const readFile = (family: WrittenFamily, file: string): string =>
  readFileSync(join(import.meta.dirname, family, file), 'utf8');

/** The faults of each family, and what they need on the node. */
export const catalogs = Object.fromEntries(
  WrittenFamily.options.map((family) => [family, Catalog.parse(parse(readFile(family, 'faults.yaml')))]),
) as Record<WrittenFamily, z.infer<typeof Catalog>>;

function mountVolume(namespace: string, { object, container, name, mountPath }: z.infer<typeof Volume>) {
  const claim: Manifest = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  };
  const pod = ['spec', 'template', 'spec'];
  return [
    ...[buildVolume(namespace, name), claim].map((manifest) => ({ manifest })),
    { object, path: [...pod, 'volumes', name], value: { name, persistentVolumeClaim: { claimName: name } } },
    { object, path: [...pod, 'containers', container, 'volumeMounts', name], value: { name, mountPath } },
  ];
}

/** @param manifests - As they are before this change. */
function toChange(family: WrittenFamily, written: WrittenChange, summary: string, manifests: Manifest[]): Change {
  if ('manifest' in written) {
    const { manifest, program } = written;
    const build = program && { ...program, source: readFile(family, program.file) };
    return { object: getId(manifest as Manifest), path: [], value: manifest, summary, ...(build && { build }) };
  }
  if (!('replace' in written)) return { ...written, summary };
  const { replace, ...change } = { ...written, summary };
  const text = String(getOriginalValue(manifests, change));
  if (!text.includes(replace[0])) throw new Error(`${change.object} does not contain "${replace[0]}".`);
  return { ...change, value: text.replace(replace[0], () => replace[1]) };
}

/**
 * Returns what defines the case at this position of a family.
 *
 * @throws Error if the family has fewer cases.
 */
export function drawWrittenFault(family: WrittenFamily, position: number) {
  const { faults, applications } = catalogs[family];
  const fault = faults[position];
  if (!fault) throw new Error(`The family ${family} has only ${faults.length} cases.`);
  const { object, cause, delivery, namespaces, ingressAlert, wrong, keywords } = fault;
  const shared = applications[fault.application] ?? Shared.parse({});
  const application = getApplication(fault.application);
  const namespace = `${application.name}-${suffixPlaceholder}`;

  const earlier: Change[] = [];
  const resolve = (changes: readonly WrittenChange[], summary: string): Change[] =>
    changes.map((written) => {
      const change = toChange(family, written, summary, [...applyChanges(application.manifests, earlier).values()]);
      earlier.push(change);
      return change;
    });
  const setup = resolve(
    [shared, fault].flatMap(({ setup, volume }) => [...setup, ...(volume ? mountVolume(namespace, volume) : [])]),
    'prepare the application',
  );
  const during = resolve(fault.good, 'a good change of the faulty release');
  const faulty = resolve(fault.faulty, cause);

  const prelude = `set -e\nkubectl() { command kubectl --namespace=${namespace} "$@"; }\n${shared.functions}`;
  const scripts = {
    command: prelude + shared.addData + fault.inject,
    undoCommand: prelude + fault.remedy,
    checkCommand: prelude + shared.checkData + fault.checkData,
  };
  const disruptions: Disruption[] = object ? [{ type: 'script', object, summary: cause, ...scripts }] : [];
  const draft: Partial<Case> = {
    faults: [...disruptions, ...faulty],
    timing: faulty.length > 0 ? 'bundled' : 'no-change',
    setup,
    during,
    delivery,
    namespaces,
    ingressAlert,
    wrong,
    keywords,
    alertDelaySeconds: 15,
    ...(application.database && { hasDatabaseSource: true }),
  };
  return { application, draft, untouched: fault.untouched };
}
