// Renders the change of a Helm release. Only Helm knows the release's revisions and chart, so the commands ask it.

import { type Instant, toMillis } from '../../contracts/common/time.ts';
import type { HelmChange, HelmChart } from '../../contracts/remediation/helm.ts';
import { formatHelmParameter } from '../remediation/helm.ts';
import type { CommandLocation } from './location.ts';
import { describeStale, formatFailure, formatScript, formatWords, requireOutput } from './shell.ts';

/** Renders the commands that make a change. Its undo is a rollback. */
export function renderHelmChange(
  { release, namespace, upgrade, unchangedSince }: HelmChange,
  direction: 'forward' | 'rollback',
  { context }: CommandLocation,
): string {
  const scope = [...(context ? ['--kube-context', context] : []), '-n', namespace];
  const helm: Helm = (verb, ...args) => formatWords('helm', ...scope, ...verb.split(' '), release, ...args);
  if (direction === 'rollback') return renderRollback(helm, release);
  if (upgrade === undefined) return renderRollback(helm, release, unchangedSince);
  const options = formatWords('--reuse-values', ...upgrade.parameters.map(formatHelmParameter));
  const { chart } = upgrade;
  const mismatch = `Release ${release} has another chart than the plan expects, so nothing was changed.`;
  return 'commit' in chart
    ? renderUpgradeFromGit(helm, chart, options, mismatch)
    : renderUpgrade(helm, chart, options, mismatch);
}

type Helm = (verb: string, ...args: string[]) => string;

const readRelease = (helm: Helm, template: string): string => helm('get all', '--template', template);

/** A pipeline may have deployed the same manifests again, so the previous revision can have the fault too. */
function renderRollback(helm: Helm, release: string, unchangedSince?: Instant): string {
  // Helm takes a revision below 1 for the latest one.
  const noRevision = `Release ${release} has no revision with other manifests, so nothing was changed.`;
  return formatScript(
    `now=$(${helm('get manifest')}) &&`,
    `revision=$(${readRelease(helm, '{{.Release.Version}}')}) || exit`,
    `while [[ $(${helm('get manifest', '--revision')} $revision) = "$now" ]]; do`,
    `  ((--revision)) || ${formatFailure(noRevision)}`,
    'done',
    ...(unchangedSince ? [requireUnchanged(helm, release, unchangedSince)] : []),
    `${helm('rollback')} $revision`,
  );
}

/** Without this, a late rollback would undo another release, and a second one would bring the fault back. */
function requireUnchanged(helm: Helm, release: string, since: Instant): string {
  const isEarlier = `{{le .Release.Info.LastDeployed.Unix ${Math.floor(toMillis(since) / 1000)}}}`;
  const message = describeStale(`Release ${release}`);
  return requireOutput(`${readRelease(helm, isEarlier)} --revision $((revision + 1))`, 'true', message);
}

/** The label of an object can name a subchart, which must not replace the chart of its release. */
function renderUpgrade(
  helm: Helm,
  { repository, name, version }: Extract<HelmChart, { version: string }>,
  options: string,
  mismatch: string,
): string {
  const source = repository.startsWith('oci://') ? [`${repository}/${name}`] : [name, '--repo', repository];
  const deployed = readRelease(helm, '{{with .Release.Chart.Metadata}}{{.Name}}-{{.Version}}{{end}}');
  return formatScript(
    requireOutput(deployed, formatWords(`${name}-${version}`), mismatch),
    `${helm('upgrade', ...source, '--version', version)} ${options}`,
  );
}

/** A chart in Git often changes without a new version, so its templates are compared with the deployed ones. */
function renderUpgradeFromGit(
  helm: Helm,
  { repository, commit, path }: Extract<HelmChart, { commit: string }>,
  options: string,
  mismatch: string,
): string {
  const upgrade = `${helm('upgrade')} "$source"/${formatWords(path || '.')} --dependency-update`;
  const deployed = readRelease(helm, '{{range .Release.Chart.Templates}}{{printf "%s" .Data}}{{end}}');
  return formatScript(
    'source=$(mktemp -d) &&',
    `${formatWords('git', 'clone', '--quiet', '--no-checkout', repository)} "$source" &&`,
    `git -C "$source" ${formatWords('checkout', '--quiet', commit)} &&`,
    `deployed=$(${deployed}) || exit`,
    requireOutput(
      `${upgrade} --reuse-values --dry-run=client -o json | tail -n 1 | jq -j '.chart.templates[].data | @base64d'`,
      '"$deployed"',
      mismatch,
    ),
    `${upgrade} ${options}`,
  );
}
