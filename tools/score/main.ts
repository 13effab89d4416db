// Usage: npm run score -- NAME [options]
// Prepares and runs one scorer. See README.md.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

interface Scorer {
  /** The name of its folder, which has a main.ts. */
  name: string;
  description: string;
  /** A script that must succeed first, with its arguments. */
  preparation?: string[];
}

const build = ['tools/build.ts'];
const installControlPlane = ['tools/k8s/kube.ts', 'install'];

const scorers: Scorer[] = [
  { name: 'diagnosis', description: 'Diagnose the recorded incidents' },
  { name: 'plans', description: 'Plan fixes for the recorded incidents' },
  { name: 'invariance', description: 'Add harmless releases, errors and alerts to the recorded incidents' },
  { name: 'faults', description: 'Fix generated faults in real applications', preparation: build },
  { name: 'releases', description: 'Judge generated releases with real traffic', preparation: build },
  { name: 'remediation', description: 'Fix simulated faults on a control plane', preparation: installControlPlane },
  { name: 'aws', description: 'Fix generated faults in a Lambda application on an emulator', preparation: build },
  { name: 'aws-report', description: 'Let a model investigate one incident in a stand-in AWS account' },
  { name: 'verification', description: 'Verify fixes in generated worlds whose truth is known' },
  { name: 'secrets', description: 'Send log lines with and without secrets to email and Slack' },
  { name: 'gitops', description: 'Plan edits of Git repositories, and check them by rendering' },
  { name: 'retrieval', description: 'Search a corpus of documents' },
  { name: 'documents', description: 'Find the words of documents in each format' },
  { name: 'drafts', description: 'Draft runbooks from Markdown documents' },
];

const usage = `Usage: npm run score -- NAME [options]

${scorers.map(({ name, description }) => `  ${name.padEnd(13)}${description}`).join('\n')}

To list the options of a scorer, add --help after its name.`;

const isHelpOption = (argument: string): boolean => argument === '--help' || argument === '-h';

async function runScorer({ name, preparation }: Scorer, options: readonly string[]): Promise<void> {
  if (preparation && !options.some(isHelpOption)) {
    const root = join(import.meta.dirname, '../..');
    // Standard output is reserved for the scorer's report.
    const { status } = spawnSync(process.execPath, preparation, { cwd: root, stdio: ['ignore', 2, 2] });
    if (status !== 0) process.exit(status ?? 1);
  }
  // The scorer runs in this process as if it had been started directly, so it receives signals and sets the exit code.
  process.argv = [process.execPath, join(import.meta.dirname, name, 'main.ts'), ...options];
  await import(`./${name}/main.ts`);
}

const [requested, ...options] = process.argv.slice(2);
const scorer = scorers.find(({ name }) => name === requested);
if (scorer !== undefined) {
  await runScorer(scorer, options);
} else if (requested === undefined || isHelpOption(requested)) {
  console.log(usage);
} else {
  console.error(`There is no scorer named "${requested}".\n\n${usage}`);
  process.exitCode = 2;
}
