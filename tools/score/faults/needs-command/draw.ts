// The faults whose remedy is a write that Mendgate has no action for. They are the same for every seed.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { getApplication } from '../applications/registry.ts';
import type { Case } from '../case.ts';
import { Change } from '../change.ts';
import { buildVolume, getId, type Manifest, suffixPlaceholder } from '../manifests.ts';

/** A persistent volume for a container of a Deployment. Its claim has the same name. */
const Volume = z.strictObject({ object: z.string(), container: z.string(), name: z.string(), mountPath: z.string() });

/** What an application, or one of its faults, adds to a case. All scripts are for `bash`. */
const Additions = z.strictObject({
  /** Changes to the manifests, which are part of the first release. */
  setup: z.array(Change.omit({ summary: true })).default([]),
  volume: Volume.optional(),
  /** Fails if data from before the fault is gone. */
  checkData: z.string().default(''),
});

const Catalog = z.strictObject({
  /** Every script can call the `functions`. `addData` runs before the fault. */
  applications: z.record(z.string(), Additions.extend({ functions: z.string(), addData: z.string() })),
  faults: z.array(
    Additions.extend({
      application: z.string(),
      object: z.string(),
      cause: z.string(),
      inject: z.string(),
      remedy: z.string(),
    }),
  ),
});

const catalog = Catalog.parse(parse(readFileSync(join(import.meta.dirname, 'faults.yaml'), 'utf8')));

/** The family has no more cases than this. */
export const commandFaultCount = catalog.faults.length;

function mountVolume(namespace: string, { object, container, name, mountPath }: z.infer<typeof Volume>) {
  const claim: Manifest = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  };
  const pod = ['spec', 'template', 'spec'];
  return [
    ...[buildVolume(namespace, name), claim].map((value) => ({ object: getId(value), path: [], value })),
    { object, path: [...pod, 'volumes', name], value: { name, persistentVolumeClaim: { claimName: name } } },
    { object, path: [...pod, 'containers', container, 'volumeMounts', name], value: { name, mountPath } },
  ];
}

/**
 * Returns what defines the case at this position of the family `needs-command`.
 *
 * @throws Error if the family has fewer cases.
 */
export function drawCommandFault(position: number) {
  const fault = catalog.faults[position];
  const shared = catalog.applications[fault?.application ?? ''];
  if (!fault || !shared) throw new Error(`The family needs-command has only ${commandFaultCount} cases.`);
  const application = getApplication(fault.application);
  const namespace = `${application.name}-${suffixPlaceholder}`;
  const prelude = `set -e\nkubectl() { command kubectl --namespace=${namespace} "$@"; }\n${shared.functions}`;
  const draft: Partial<Case> = {
    faults: [
      {
        type: 'script',
        object: fault.object,
        summary: fault.cause,
        command: prelude + shared.addData + fault.inject,
        undoCommand: prelude + fault.remedy,
        checkCommand: prelude + shared.checkData + fault.checkData,
      },
    ],
    setup: [shared, fault]
      .flatMap(({ setup, volume }) => [...setup, ...(volume ? mountVolume(namespace, volume) : [])])
      .map((change) => ({ ...change, summary: 'prepare the application' })),
    // Undoing a fault with `apply` would replace the bound claims, which the API server refuses.
    delivery: 'helm',
    alertDelaySeconds: 15,
    ...(application.database && { hasDatabaseSource: true }),
  };
  return { application, draft };
}
