// Renders the applications of a GitOps repository with real Helm and Kustomize, and builds the objects that a cluster would have.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, normalize, relative } from 'node:path';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { ensureRenderers } from '../../gitops/install.ts';

/** Any parsed YAML. */
// biome-ignore lint/suspicious/noExplicitAny: a malformed file only makes its application be skipped.
export type Loose = any;

/** What one Application or Flux Kustomization deploys. `render` reads the files as they are now. */
export interface Unit {
  owner: Loose;
  render(): Loose[];
}

/** The address that every source gets. */
export const url = 'https://git.example/corpus/deploy';
const bin = ensureRenderers();
const parseAll = (text: string): Loose[] =>
  parseAllDocuments(text, { merge: true, uniqueKeys: false, logLevel: 'silent' }).flatMap((item) =>
    item.errors.length > 0 ? [] : (item.toJS({ maxAliasCount: -1 }) ?? []),
  );
/** Most objects are the same in every rendering. */
const parsed = new Map<string, Loose>();
const run = (program: string, args: string[], input = '') =>
  execFileSync(join(bin, program), args, { input, encoding: 'utf8', stdio: 'pipe', maxBuffer: 1e8, timeout: 120_000 })
    .split(/^---$/m)
    .filter((text) => !/^kind: CustomResourceDefinition/m.test(text))
    .flatMap((text) => structuredClone(parsed.get(text) ?? parsed.set(text, parseAll(text)).get(text)));
const mark = (objects: Loose[], namespace: string, labels: object) =>
  objects.map((item) => ({
    ...item,
    metadata: { namespace, ...item.metadata, labels: { ...item.metadata?.labels, ...labels } },
  }));

/** Lists the units of a repository. `charts` has a directory for each remote chart, by name. Their versions are ignored. */
export function listUnits(root: string, charts: string, files: ReadonlyMap<string, string>): Unit[] {
  const helm = (chart: string, name: string, namespace: string, args: string[], values: unknown): Loose[] => {
    const copy = mkdtempSync(join(tmpdir(), 'chart-'));
    const vendor = (from: string, to: string) => {
      cpSync(from, to, {
        recursive: true,
        dereference: true,
        filter: (path) => !/\/(?:crds|tests|ci|Chart\.lock)$/.test(path),
      });
      const meta = parse(readFileSync(join(to, 'Chart.yaml'), 'utf8'));
      // A subchart that cannot be had is left out.
      meta.dependencies = meta.dependencies?.filter(
        ({ name, repository }: Loose) =>
          repository?.startsWith('file://') ||
          [charts, join(to, 'charts')].some((directory) => existsSync(join(directory, name))),
      );
      for (const item of meta.dependencies ?? []) {
        const local = item.repository?.startsWith('file://') && join(from, item.repository.slice(7));
        if (!existsSync(join(to, 'charts', item.name)))
          vendor(local || join(charts, item.name), join(to, 'charts', item.name));
        item.version = '>=0.0.0-0';
      }
      writeFileSync(join(to, 'Chart.yaml'), stringify({ ...meta, kubeVersion: undefined }));
    };
    try {
      vendor(chart, copy);
      const options = ['-n', namespace, '--skip-schema-validation', '--skip-tests', ...args, '-f', '-'];
      return run(
        'helm',
        ['template', name, copy, ...options],
        typeof values === 'string' ? values : JSON.stringify(values ?? {}),
      );
    } finally {
      rmSync(copy, { recursive: true });
    }
  };
  const build = (path: string, components: string[] = []): Loose[] => {
    const directory = join(root, path);
    if (!existsSync(join(directory, 'kustomization.yaml')))
      return globSync(join(directory, '*.{yaml,yml}')).flatMap((file) => parseAll(readFileSync(file, 'utf8')));
    const wrapper = mkdtempSync(join(root, '.build-'));
    const locate = (item: string) => relative(wrapper, join(directory, item));
    writeFileSync(
      join(wrapper, 'kustomization.yaml'),
      stringify({ resources: [locate('.')], components: components.map(locate) }),
    );
    try {
      return run('kustomize', ['build', '--load-restrictor=LoadRestrictionsNone', wrapper]);
    } finally {
      rmSync(wrapper, { recursive: true });
    }
  };
  const install = (release: Loose, objects: Loose[]): Loose[] => {
    const { metadata, spec } = release;
    const source = objects.find(
      ({ kind, metadata: { name } }) => kind === 'OCIRepository' && name === spec.chartRef?.name,
    );
    const chart = join(charts, basename(spec.chart?.spec.chart ?? source?.spec.url ?? spec.chartRef.name));
    if (!existsSync(chart) || spec.postRenderers) return [];
    const args = (spec.valuesFrom ?? []).flatMap(({ name, valuesKey = 'values.yaml' }: Loose, index: number) => {
      const file = join(tmpdir(), `values-${process.pid}-${index}.yaml`);
      writeFileSync(
        file,
        objects.find((item) => item.kind === 'ConfigMap' && item.metadata.name === name)?.data?.[valuesKey] ?? '',
      );
      return ['-f', file];
    });
    const namespace = spec.targetNamespace ?? metadata.namespace;
    const labels = {
      'helm.toolkit.fluxcd.io/name': metadata.name,
      'helm.toolkit.fluxcd.io/namespace': metadata.namespace,
    };
    return mark(helm(chart, spec.releaseName ?? metadata.name, namespace, args, spec.values), namespace, labels);
  };
  const flux = ({ metadata: { name }, spec }: Loose): Unit => ({
    owner: {
      kind: 'Kustomization',
      metadata: { name },
      spec: { ...spec, sourceRef: { kind: 'GitRepository', name: 'deploy' } },
    },
    render() {
      const objects = mark(build(spec.path, spec.components), 'default', { 'kustomize.toolkit.fluxcd.io/name': name });
      for (const { metadata } of objects) metadata.namespace = spec.targetNamespace ?? metadata.namespace;
      const releases = objects.filter(({ kind }) => kind === 'HelmRelease').slice(0, 2);
      return [...objects, ...releases.flatMap((item) => install(item, objects))];
    },
  });
  const argo = (name: string, spec: Loose, file?: string): Unit => {
    const namespace = spec.destination?.namespace ?? 'default';
    const localize = (item: Loose) => (item.chart ? item : { ...item, repoURL: url, targetRevision: 'HEAD' });
    const sources = spec.sources ? { sources: spec.sources.map(localize) } : { source: localize(spec.source) };
    const labels = file && { 'kustomize.toolkit.fluxcd.io/name': file };
    return {
      owner: {
        kind: 'Application',
        metadata: { name, namespace: 'argocd', labels },
        spec: { ...sources, destination: { namespace } },
      },
      render() {
        const current = file
          ? parseAll(readFileSync(join(root, file), 'utf8')).find(
              (item) => item.kind === 'Application' && item.metadata.name === name,
            ).spec
          : spec;
        const objects = (current.sources ?? [current.source]).flatMap(({ path, chart, helm: options = {} }: Loose) => {
          if (!chart && !existsSync(join(root, path ?? '', 'Chart.yaml'))) return path ? build(path) : [];
          const args = [
            ...(options.valueFiles ?? []).flatMap((item: string) => [
              '-f',
              /^[$/]/.test(item) ? join(root, item.replace(/^\$\w+/, '')) : join(root, path, item),
            ]),
            ...(options.parameters ?? []).flatMap((item: Loose) => ['--set', `${item.name}=${item.value}`]),
          ];
          return helm(
            chart ? join(charts, basename(chart)) : join(root, path),
            options.releaseName ?? name,
            namespace,
            args,
            options.valuesObject ?? options.values,
          );
        });
        return mark(objects, namespace, { 'argocd.argoproj.io/instance': name });
      },
    };
  };

  const declared = [...files].flatMap(([file, text]) =>
    /^kind: (?:Kustomization|Application)\s/m.test(text) && !file.includes('templates/')
      ? parseAll(text).map((item) => ({ file, item }))
      : [],
  );
  const units = declared.flatMap(({ file, item }) => {
    if (item.kind === 'Application' && (item.spec?.source || item.spec?.sources))
      return argo(item.metadata.name, item.spec, file);
    return item.spec?.path && existsSync(join(root, item.spec.path)) ? flux(item) : [];
  });
  // An ApplicationSet or a chart generates the other Applications. Assume one for each chart's environment and last overlay.
  const used = new Set([
    ...units.flatMap(({ owner: { spec } }) =>
      [spec, spec.source, spec.sources].flat().map((item) => normalize(`${item?.path}/.`)),
    ),
    ...[...files].flatMap(([file, text]) =>
      file.endsWith('kustomization.yaml')
        ? [parseAll(text)[0]].flatMap((item) =>
            [item?.resources, item?.bases, item?.components].flat().map((path) => join(dirname(file), `${path}/.`)),
          )
        : [],
    ),
  ]);
  const isFlux = units.some(({ owner }) => owner.kind === 'Kustomization');
  const generated = [...files.keys()].flatMap((file) => {
    const path = dirname(file);
    const name = basename(path);
    if (used.has(path) || (/\/charts\/[^/]+$/.test(path) && files.has(`${dirname(dirname(path))}/Chart.yaml`)))
      return [];
    if (file.endsWith('/kustomization.yaml') && /kind: Component/.test(files.get(file) ?? '')) return [];
    if (file.endsWith('/kustomization.yaml'))
      return isFlux ? flux({ metadata: { name }, spec: { path } }) : argo(name, { source: { path } });
    if (!file.endsWith('/Chart.yaml')) return [];
    const environments = globSync('values[-.]*.yaml', { cwd: join(root, path) })
      .sort()
      .map((item) => [item]);
    return (environments.length > 0 ? environments : [[]]).map((valueFiles) =>
      argo(name, { source: { path, helm: { valueFiles } }, destination: { namespace: name } }),
    );
  });
  return [...units, ...generated];
}
