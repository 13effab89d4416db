// Finds the chart of a Helm release, and the upgrade that makes some changes. It reads charts, so it runs in a parser process.
import * as z from 'zod';
import type { HelmChange, HelmChart } from '../../../../contracts/remediation/helm.ts';
import { defineRepositoryTask } from '../../../platform/common/parser-task.ts';
import type { FileTree, GitRepository, RenderSession } from '../../../platform/ports/git.ts';
import { parseYaml } from '../sources/yaml.ts';
import { fetchChart, listDependencies } from './helm.ts';
import { findParameters, type OpenChart } from './helm-values.ts';
import { openDependencies } from './open.ts';
import type { Subject } from './prove.ts';
import { isChart, renderSource } from './render.ts';
import { cannotRender, getDirectory, listFiles, memoize, type RenderContext, readText, requirePath } from './tree.ts';

/** The objects of a release, and one place that may have its chart. */
export interface UpgradeSearch extends Pick<HelmChange, 'release' | 'namespace'> {
  subjects: Subject[];
  /** The name and version in the objects' label, if they have one. */
  deployed: { name: string; version: string } | undefined;
  /** The address of a chart repository, or of a connected Git repository with its latest commit. */
  repository: string;
  commit?: string;
}

/** The I/O of a search. */
export type UpgradeHost = Pick<RenderSession, 'render' | 'download'> &
  Pick<GitRepository, 'readArchive' | 'readFile' | 'listHistory'>;

const maxCharts = 5;
const maxVersions = 10;
const ChartFile = z.object({ name: z.string(), version: z.coerce.string() });

/** Returns an upgrade that rendering has proven, if there is one. */
export const findUpgradeTask = defineRepositoryTask(
  'find-upgrade',
  async (search: UpgradeSearch, host: UpgradeHost): Promise<Pick<HelmChange, 'upgrade'>> => {
    const context = {
      ...openDependencies(host),
      fetchRepository: () => Promise.reject(cannotRender('a chart has no remote bases')),
    };
    for await (const { chart, tree, directory } of listCharts(search, host, context)) {
      const opened = openChart(context, tree, directory, search);
      const parameters = await findParameters(opened, search.subjects).catch(() => undefined);
      if (parameters) return { upgrade: { chart, parameters } };
    }
    return {};
  },
);

const parseChartFile = (text = '') => ChartFile.safeParse(parseYaml(text, 'Chart.yaml')[0]).data;

async function* listCharts(
  { repository, commit: head, deployed }: UpgradeSearch,
  host: UpgradeHost,
  context: RenderContext,
): AsyncGenerator<{ chart: HelmChart; tree: FileTree; directory: string }> {
  if (head === undefined) {
    const chart = deployed && { repository, ...deployed };
    if (chart) yield { chart, tree: await fetchChart(context, chart), directory: '' };
    return;
  }
  const open = memoize(async (commit: string) => context.unpack(await host.readArchive(commit)));
  const latest = await open(head);
  const files = listFiles(latest, '')
    .filter((file) => /(?:^|\/)Chart\.yaml$/.test(file) && !isSubchart(latest, getDirectory(file)))
    .filter((file) => deployed === undefined || parseChartFile(readText(latest, file))?.name === deployed.name);
  for (const file of files.slice(0, maxCharts)) {
    const commit = deployed ? await findVersion(host, head, file, deployed.version) : head;
    const path = getDirectory(file);
    if (commit !== undefined) yield { chart: { repository, commit, path }, tree: await open(commit), directory: path };
  }
}

const isSubchart = (tree: FileTree, directory: string): boolean =>
  /(?:^|\/)charts\/[^/]+$/.test(directory) && isChart(tree, getDirectory(getDirectory(directory)));

/** Finds the last commit in which a chart has a version. */
async function findVersion(host: UpgradeHost, head: string, file: string, version: string) {
  const hasVersion = async (commit: string) => parseChartFile(await host.readFile(commit, file))?.version === version;
  if (await hasVersion(head)) return head;
  for (const { parent } of await host.listHistory(head, file, maxVersions))
    if (parent !== undefined && (await hasVersion(parent))) return parent;
  return undefined;
}

function openChart(context: RenderContext, tree: FileTree, path: string, search: UpgradeSearch): OpenChart {
  const { release, namespace, deployed } = search;
  const defaults = requirePath(path, 'values.yaml');
  const source = { label: `release ${release}`, from: { path }, namespace };
  return {
    names: [release, ...(deployed ? [deployed.name] : [])],
    values: (tree.files.has(defaults) && parseYaml(readText(tree, defaults), defaults)[0]) || {},
    templates: listFiles(tree, requirePath(path, 'templates')).flatMap((file) => readText(tree, file).split(/^---/m)),
    subcharts: listDependencies(tree, path).map(({ name }) => name),
    render: (parameters) =>
      renderSource(context, tree, { ...source, helm: { release, isUpgrade: true, valueFiles: [], parameters } }),
  };
}
