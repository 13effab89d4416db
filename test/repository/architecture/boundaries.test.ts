// @module-tag slow
// Checks which modules may import which. Biome's noImportCycles rule checks for cycles between files.
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { listFiles, listImports, readText } from '../../support/source-files.ts';

/** The features of the core. Each may import only those before it, so they cannot form a cycle. */
const coreFeatures = [
  'platform/ports',
  'platform/common',
  'platform/store',
  'platform/access',
  'platform/quotas',
  'policy/command-guard',
  'knowledge',
  'alerts',
  'evidence',
  'evidence/history',
  'actions',
  'actions/safety',
  'policy',
  'notes',
  'diagnosis/causes',
  'diagnosis',
  'diagnosis/detection',
  'planning',
  'planning/gitops',
  'planning/deployers',
  'planning/runbooks',
  'llm',
  'probes',
  'approvals',
  'execution',
  'learning',
  'temporary-changes',
  'incidents',
  'incidents/evidence-viewer',
  'incidents/collect',
  'incidents/proposals',
  'questions',
  'incidents/reported-fixes',
  'releases',
  'user-steps',
  'notifications',
  'drafting',
  'setup',
  'migrations',
  'configuration',
  'provisioning',
].map((name) => `src/core/${name}/`);

/** The layers below the core, which also run in the browser. Each may import only those before it. */
const base = ['src/text/', 'src/contracts/', 'src/shared/', 'src/views/'];
const ports = [...base, 'src/core/platform/ports/'];
const pure = [...base, 'src/core/platform/common/', 'src/core/evidence/'];

/** For each module, the path prefixes that it may import besides its own files. `*` is one folder name. */
const allowedImports: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(base.map((layer, index) => [layer, base.slice(0, index)])),
  ...Object.fromEntries(coreFeatures.map((feature, index) => [feature, [...base, ...coreFeatures.slice(0, index)]])),
  // Causes and their fixes are pure functions of the collected cluster state.
  'src/core/evidence/': [...pure, 'src/core/alerts/labels.ts'],
  'src/core/actions/': pure,
  'src/core/actions/safety/': [...pure, 'src/core/actions/'],
  'src/core/diagnosis/causes/': [...pure, 'src/core/actions/'],
  'src/core/steps/': [...ports, ...coreFeatures],
  'src/core/routes/': [...ports, ...coreFeatures],
  'src/asl/': [],
  // A parser process masks with the patterns of its caller.
  'src/adapters/parser/': [...ports, 'src/adapters/shared/', 'src/core/platform/common/secrets/own-patterns.ts'],
  'src/adapters/*/': [...ports, 'src/adapters/shared/', 'src/adapters/aws/'],
  // Database sources use the drivers of connections, but not their credentials.
  'src/adapters/evidence/databases/': [
    ...ports,
    'src/adapters/shared/',
    'src/adapters/evidence/',
    ...['call', 'mysql', 'postgres', 'sql'].map((name) => `src/adapters/connectors/${name}.ts`),
  ],
  'src/runtime/telemetry/': [...base, 'src/core/', 'src/adapters/shared/'],
  'src/runtime/parser/': ['src/core/', 'src/adapters/parser/'],
  'src/runtime/bulkheads/': [...base, 'src/core/', 'src/adapters/shared/'],
  'src/runtime/aws/': [
    ...base,
    'src/runtime/bulkheads/',
    'src/runtime/parser/',
    'src/runtime/telemetry/',
    'src/core/',
    'src/adapters/',
  ],
  'src/runtime/local/': [
    ...base,
    'src/runtime/bulkheads/',
    'src/runtime/parser/',
    'src/runtime/telemetry/',
    'src/core/',
    'src/adapters/',
    'src/asl/',
    'statemachines/',
    'package.json',
  ],
  'src/cli/': [...base, 'src/runtime/local/', 'package.json'],
  'functions/': ['src/core/steps/', 'src/core/routes/', 'src/runtime/aws/'],
  // IAM conditions are derived from the table's keys and the names of the search index and the link signing key.
  'lib/': [
    ...ports,
    'src/adapters/aws/permissions.ts',
    'src/adapters/evidence/permissions.ts',
    'src/adapters/evidence/registry.ts',
    'src/adapters/filesystem/default-config.ts',
    'src/adapters/opensearch/mapping.ts',
    'src/adapters/shared/limited-file.ts',
    'src/runtime/aws/deployed-clusters.ts',
    'src/runtime/local/docs.ts',
    'src/core/platform/store/keys.ts',
    'src/core/approvals/link.ts',
    'statemachines/',
  ],
  // The commands of `mendgate-aws` read and restore the data of a deployment.
  'lib/cli/': [...base, 'lib/', 'src/core/', 'src/adapters/', 'src/runtime/', 'cdk.json'],
  'bin/': ['lib/', 'src/runtime/local/docs.ts'],
  // No other shipped code may import tools/. The launcher does so only in a clone, to install and build it.
  'bin/mendgate.js': ['bin/require-node.cjs', 'tools/build-record.js', 'tools/install.js'],
  'console/': [...base],
};

const ioPackages = /^(node:(?!crypto$|util$|async_hooks$|path\/posix$)|@aws-sdk\/|@kubernetes\/|(hono|ws|nodemailer)$)/;

/** Returns the innermost module that has a file. */
function findModule(path: string) {
  const folder = path.split('/')[2] ?? '';
  return Object.entries(allowedImports)
    .map(([pattern, allowed]) => ({ module: pattern.replace('*', folder), allowed }))
    .filter(({ module }) => path.startsWith(module))
    .sort((a, b) => b.module.length - a.module.length)[0];
}

function findViolations(path: string, text: string): string[] {
  const rule = findModule(path);
  if (rule === undefined) return [`${path} belongs to no module; add its folder to allowedImports`];

  const isAllowed = (specifier: string): boolean => {
    if (specifier.startsWith('.')) {
      const target = posix.join(posix.dirname(path), specifier);
      // Access to a feature does not include the features inside its folder.
      return [rule.module, ...rule.allowed].some((prefix) =>
        coreFeatures.includes(prefix) ? findModule(target)?.module === prefix : target.startsWith(prefix),
      );
    }
    if (path === 'src/text/decode.ts') return specifier === 'jschardet';
    if (path === 'src/shared/common/parse-yaml.ts') return specifier === 'yaml';
    if (base.includes(rule.module)) return specifier === 'zod';
    return !(/^src\/(core|asl)\//.test(path) && ioPackages.test(specifier));
  };
  return listImports(path, text)
    .filter((specifier) => !isAllowed(specifier))
    .map((specifier) => `${path} must not import ${specifier}`);
}

test('all imports respect the module boundaries', () => {
  const files = listFiles('{src,lib,functions,console}/**/*.{ts,tsx}', 'bin/*');
  expect(files).toContain('src/core/platform/ports/ports.ts');
  expect(files.flatMap((path) => findViolations(path, readText(path)))).toEqual([]);
});

// No other module that a function may import can reach the demo's adapters.
test('the AWS runtime imports neither the demo cluster nor its recorded model', () => {
  const imports = listFiles('src/runtime/aws/**/*.ts').flatMap((path) => listImports(path, readText(path)));
  expect(imports.filter((specifier) => specifier.includes('/adapters/demo/'))).toEqual([]);
});

// The demo is a set of adapters and their configuration. The core knows only whether a cluster is simulated.
test('the core does not mention the demo', () => {
  const mentionsDemo = (text: string) => /(?:(?<![a-z])demo|Demo|DEMO)s?(?![a-z])/.test(text);
  expect(['isDemo', 'demo_started', "'demo'", 'demoted'].map(mentionsDemo)).toEqual([true, true, true, false]);
  expect(listFiles('src/core/**/*.ts').filter((path) => mentionsDemo(readText(path)))).toEqual([]);
});

test.each([
  ['src/core/unlisted/a.ts', ''],
  ['src/contracts/a.ts', "import type { Ports } from '../core/platform/ports/ports.ts';"],
  ['src/contracts/a.ts', "export * from '../core/platform/ports/ports.ts';"],
  ['src/contracts/a.ts', "type Ports = import('../core/platform/ports/ports.ts').Ports;"],
  ['src/contracts/a.ts', "await import('node:crypto');"],
  ['src/contracts/a.ts', "import '../views/b.ts';"],
  ['src/shared/a.ts', "import '../views/b.ts';"],
  ['src/views/a.ts', "import '../core/policy/b.ts';"],
  ['src/core/alerts/a.ts', "import '../incidents/b.ts';"],
  ['src/core/alerts/a.ts', "import 'node:fs';"],
  ['src/core/evidence/a.ts', "import './history/b.ts';"],
  ['src/core/diagnosis/causes/a.ts', "import '../diagnose.ts';"],
  ['src/core/diagnosis/causes/a.ts', "import '../../platform/ports/ports.ts';"],
  ['src/core/steps/a.ts', "import '../../adapters/store/b.ts';"],
  ['src/adapters/store/a.ts', "import '../queue/b.ts';"],
  ['src/runtime/aws/a.ts', "import '../local/b.ts';"],
  ['src/cli/a.ts', "import '../../tools/b.ts';"],
  ['lib/cli/a.ts', "import '../../tools/b.ts';"],
  ['bin/a.ts', "import '../tools/install.js';"],
  ['bin/mendgate.js', "await import('../tools/b.js');"],
  ['console/a.tsx', "import '../src/core/policy/b.ts';"],
])('reports %s: %s', (path, text) => {
  expect(findViolations(path, text)).toHaveLength(1);
});
