// Usage: [WORKLOADS=8] npm run score -- gitops CHARTS REPOSITORY...
// Plans an image, memory, replica and probe change for workloads in each repository, as Mendgate does, and judges every edit
// by rendering it independently.

import { existsSync, globSync, lstatSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Command } from 'commander';
import { openPrograms } from '../../../src/adapters/renderer/programs.ts';
import { createRenderer } from '../../../src/adapters/renderer/renderer.ts';
import type { Json } from '../../../src/contracts/common/json.ts';
import type { FieldPath, RenderedEffect } from '../../../src/contracts/gitops/source.ts';
import { locateSource } from '../../../src/core/planning/gitops/locate.ts';
import { chooseEdit } from '../../../src/core/planning/gitops/proof/choose.ts';
import { openDependencies } from '../../../src/core/planning/gitops/proof/open.ts';
import { openProver } from '../../../src/core/planning/gitops/proof/prove.ts';
import { toBytes } from '../../../src/core/planning/gitops/proof/tree.ts';
import { createCheckout, type FileEdit } from '../../../src/core/planning/gitops/sources/checkout.ts';
import { listCandidates } from '../../../src/core/planning/gitops/sources/edit.ts';
import { diffSource, readField, withField } from '../../../src/core/planning/source-changes.ts';
import type { ChartRef, FileTree } from '../../../src/core/platform/ports/git.ts';
import { hashJson } from '../../../src/core/platform/store/hash.ts';
import { formatFieldPath } from '../../../src/views/changes/change.ts';
import { ensureRenderers } from '../../gitops/install.ts';
import { type Loose, listUnits, type Unit, url } from './corpus.ts';

const workloadsPerRepository = Number(process.env.WORKLOADS ?? 8);
const [charts = '', ...roots] = new Command('npm run score -- gitops')
  .argument('<charts>', 'a directory with a subdirectory for each remote chart')
  .argument('<repositories...>', 'disposable copies of repositories')
  .parse().args;
const isWorkload = ({ kind }: Loose) => /^(?:Deployment|StatefulSet|DaemonSet)$/.test(kind);

function listChanges({ kind, metadata, spec }: Loose): [string, FieldPath, Json][] {
  const { containers } = spec.template.spec;
  const index = Math.max(
    0,
    containers.findIndex(({ name }: Loose) => name === metadata.name || /^(?:app|main)$/.test(name)),
  );
  const { name, image } = containers[index];
  const path = ['spec', 'template', 'spec', 'containers', { key: 'name', value: name, index }];
  const probe = ['livenessProbe', 'readinessProbe'].find((key) => containers[index][key]);
  const previous = `${image.replace(/(?::[^/:@]+)?(?:@.*)?$/, '')}:0.9.7${image.includes('@') ? `@sha256:${'ab'.repeat(32)}` : ''}`;
  const changes: [string, FieldPath, Json][] = [
    ['image', [...path, 'image'], previous],
    ['memory', [...path, 'resources', 'limits', 'memory'], '7777Mi'],
  ];
  if (kind !== 'DaemonSet') changes.push(['replicas', ['spec', 'replicas'], (spec.replicas ?? 1) + 1]);
  if (probe) changes.push(['probe', [...path, probe, 'failureThreshold'], 17]);
  return changes;
}

function readTree(root: string): FileTree {
  const paths = globSync(['**/*', '**/.*'], { cwd: root }).filter((path) => lstatSync(join(root, path)).isFile());
  return { files: new Map(paths.sort().map((path) => [path, readFileSync(join(root, path))])), links: new Map() };
}

const programs = openPrograms(ensureRenderers());

/** Takes published charts from CHARTS. As in the corpus, one that is missing there is empty. */
function openRenderer() {
  const session = openDependencies(createRenderer(programs).open({ seconds: 600, repository: url }));
  const published = new Map<Uint8Array, FileTree>();
  return {
    ...session,
    fetchRepository: () => Promise.reject(new Error('remote bases are not available')),
    async downloadChart({ name, version }: ChartRef) {
      const metadata = toBytes(`apiVersion: v2\nname: ${name}\nversion: ${version}\n`);
      const empty = { files: new Map([['Chart.yaml', metadata]]), links: new Map() };
      published.set(metadata, existsSync(join(charts, name)) ? readTree(join(charts, name)) : empty);
      return metadata;
    },
    unpack: async (archive: Uint8Array) => published.get(archive) ?? session.unpack(archive),
  };
}

/** Whether an effect is about a difference, such as `Deployment/cart.spec.replicas`. */
const isShown = (difference: string, { object, field }: RenderedEffect): boolean =>
  difference === [object.replace(' ', '/'), field ?? []].flat().join('.');

function tryRender(unit: Unit): Loose[] {
  try {
    return unit.render();
  } catch {
    return [];
  }
}

/** Lists the fields that differ, except in what holds values, and in checksums and labels that follow from other fields. */
function listDifferences(a: Loose[], b: Loose[]): string[] {
  const index = (objects: Loose[]) =>
    Object.fromEntries(
      objects
        .filter(({ kind, data }) => kind !== 'HelmRelease' && !data?.['values.yaml'])
        .map((item) => [`${item.kind}/${item.metadata.name}`, item]),
    );
  return diffSource(index(a), index(b))
    .map(({ path }) => formatFieldPath(path))
    .filter((path) => !/annotations\.checksum|app.kubernetes.io\/version$/.test(path));
}

for (const root of roots) {
  const paths = globSync('**/*.{yaml,yml,json,tpl}', { cwd: root }).filter((path) =>
    statSync(join(root, path), { throwIfNoEntry: false })?.isFile(),
  );
  const files = new Map(paths.sort().map((path) => [path, readFileSync(join(root, path), 'utf8')]));
  const tree = readTree(root);
  const git = {
    readFile: async (_: string, path: string) => files.get(path),
    async listDirectory(_: string, directory: string) {
      const prefix = directory && `${directory}/`;
      const names = new Set(
        paths.filter((path) => path.startsWith(prefix)).map((path) => path.slice(prefix.length).replace(/\/.*/, '')),
      );
      return [...names].map((name) => ({ name, isDirectory: !files.has(prefix + name) }));
    },
  };
  const units = listUnits(root, charts, files).sort((a, b) => (hashJson(a.owner) < hashJson(b.owner) ? -1 : 1));
  const rendered = new Map<Unit, Loose[]>();
  const getRendered = (unit: Unit) => rendered.get(unit) ?? rendered.set(unit, tryRender(unit)).get(unit) ?? [];
  const totals = { planned: 0, right: 0, withEffects: 0, wrong: 0, suggested: 0 };
  let sampled = 0;
  for (const unit of units) {
    if (sampled === workloadsPerRepository) break;
    const objects = getRendered(unit);
    const workloads = objects.filter(isWorkload);
    const live = workloads[sampled % workloads.length];
    if (live === undefined) continue;
    sampled++;
    const { owner } = unit;
    const parent = owner.metadata.labels?.['kustomize.toolkit.fluxcd.io/name'];
    const resources = objects.map(({ kind, metadata: { namespace, name } }) => ({ kind, namespace, name }));
    const sourceRef = { kind: 'GitRepository', name: 'deploy' };
    const all = [
      { ...owner, status: { resources } },
      { kind: 'GitRepository', metadata: { name: 'deploy' }, spec: { url } },
      ...(parent
        ? [{ kind: 'Kustomization', metadata: { name: parent }, spec: { path: dirname(parent), sourceRef } }]
        : []),
      ...objects.filter(({ kind }) => kind !== 'Kustomization' && kind !== 'GitRepository' && kind !== 'Application'),
    ];
    const find = (kind: string, name?: string) =>
      all.filter((item) => item.kind === kind && (name ?? item.metadata.name) === item.metadata.name);
    const cluster = {
      findGitOpsObjects: async (kind: string, name: string) => find(kind, name),
      list: async (kind: string) => find(kind),
      get: async ({ kind, name }: Loose) => find(kind, name)[0],
    };
    // Other environments of the application have its name in their definition.
    const others = units
      .filter(
        (other) =>
          other !== unit &&
          JSON.stringify(other.owner).includes(owner.metadata.name.replace(/-(?:dev|prod|staging)$/, '')),
      )
      .slice(0, 1);
    let random: string[] | undefined;
    for (const [field, path, value] of listChanges(live)) {
      const wanted = withField(live, path, value);
      let differences: string[] = [];
      const isRight = (edits: FileEdit[], effects: RenderedEffect[]) => {
        // Helm reads an environment's values file only for that environment.
        const isOwnValues = edits.every(
          ({ path: file }) =>
            owner.spec.source?.helm?.valueFiles?.includes(basename(file)) && /values[-.].+\.yaml$/.test(file),
        );
        const affected = isOwnValues ? [] : others;
        for (const other of affected) getRendered(other);
        for (const { path: file, after } of edits) writeFileSync(join(root, file), after);
        const results = [unit, ...affected].map(tryRender);
        for (const { path: file, before } of edits) writeFileSync(join(root, file), before);
        const expected = [objects.map((item) => (item === live ? wanted : item)), ...affected.map(getRendered)];
        // Only the application itself may differ in more than the planned field, and only in what the approver is shown.
        differences = expected.flatMap((items, index) =>
          listDifferences(items, results[index] ?? []).filter(
            (difference) => index > 0 || !effects.some((effect) => isShown(difference, effect)),
          ),
        );
        // Some charts generate passwords and certificates.
        if (differences.length > 0)
          random ??= [unit, ...affected].flatMap((item) => listDifferences(getRendered(item), tryRender(item)));
        differences = differences.filter((path) => !random?.includes(path));
        return differences.length === 0;
      };
      const changes = diffSource(live, wanted);
      const context = { cluster, clusterName: 'corpus' };
      const plan = async () => {
        const { edit } = await locateSource({ ...context, repositories: [] }, live, changes);
        const candidates = await listCandidates(() => createCheckout(git, 'HEAD'), edit);
        // The corpus does not know the address of the repository, so every Git source is taken to name it.
        const proof = { ...context, renderer: openRenderer(), tree, isEdited: () => true, mappings: [] };
        return chooseEdit(candidates, (await openProver(proof, [{ live, planned: changes }])).prove);
      };
      const choice = await plan().catch(({ message }: Error) => ({ is: 'refused' as const, reason: message }));
      const report = (outcome: string) =>
        console.log(`  ${live.metadata.name} ${field} (${readField(live, path)}) ${outcome}`);
      totals.planned++;
      if (choice.is !== 'proven') {
        totals.suggested += Number(choice.is === 'suggestion');
        report(`${choice.is}: ${choice.reason}`);
      } else if (isRight(choice.candidate.files, choice.effects)) {
        totals.right++;
        totals.withEffects += Number(choice.effects.some(({ isIncidental }) => !isIncidental));
      } else {
        totals.wrong++;
        report(`WRONG ${choice.candidate.files[0]?.path}: ${differences.slice(0, 3).join(', ')}`);
      }
    }
  }
  console.log(basename(root), JSON.stringify(totals));
}
