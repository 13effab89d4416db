// Checks which modules may import which. Biome's noImportCycles rule checks for cycles between files.
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { listFiles, listImports, readText } from '../../support/source-files.ts';

/** The features of the core. Each may import only those before it, so they cannot form a cycle. */
const coreFeatures = [
  'common',
  'store',
  'access',
  'command-guard',
  'policy',
  'knowledge',
  'alerts',
  'model',
  'actions',
  'safety',
  'causes',
  'diagnosis',
  'planning',
  'gitops',
  'history',
  'detection',
  'runbooks',
  'llm',
  'evidence',
  'probes',
  'approvals',
  'execution',
  'learning',
  'incidents',
  'targets',
  'proposals',
  'questions',
  'notifications',
  'drafting',
].map((name) => `src/core/${name}/`);

const contracts = 'src/contracts/';
const common = 'src/core/common/';
const ports = [contracts, 'src/core/ports.ts'];

/** For each module, the path prefixes that it may import besides its own files. `*` is one folder name. */
const allowedImports: Readonly<Record<string, readonly string[]>> = {
  [contracts]: [],
  'src/core/ports.ts': [contracts],
  ...Object.fromEntries(coreFeatures.map((feature, index) => [feature, [...ports, ...coreFeatures.slice(0, index)]])),
  // Causes and their fixes are pure functions of the collected cluster state.
  'src/core/model/': [contracts, common, 'src/core/alerts/labels.ts'],
  'src/core/actions/': [contracts, common, 'src/core/model/'],
  'src/core/safety/': [contracts, common, 'src/core/model/', 'src/core/actions/'],
  'src/core/causes/': [contracts, common, 'src/core/model/', 'src/core/actions/'],
  'src/core/steps/': [...ports, ...coreFeatures],
  'src/core/routes/': [...ports, ...coreFeatures],
  'src/asl/': [],
  'src/adapters/*/': [...ports, 'src/adapters/shared/', 'src/adapters/aws/'],
  'src/runtime/telemetry/': [contracts, 'src/core/', 'src/adapters/shared/'],
  'src/runtime/parser/': ['src/core/', 'src/adapters/parser/'],
  'src/runtime/bulkheads/': [contracts, 'src/core/', 'src/adapters/shared/'],
  'src/runtime/aws/': [
    contracts,
    'src/runtime/bulkheads/',
    'src/runtime/parser/',
    'src/runtime/telemetry/',
    'src/core/',
    'src/adapters/',
  ],
  'src/runtime/local/': [
    contracts,
    'src/runtime/bulkheads/',
    'src/runtime/parser/',
    'src/runtime/telemetry/',
    'src/core/',
    'src/adapters/',
    'src/asl/',
    'statemachines/',
  ],
  'src/cli/': [contracts, 'src/runtime/local/', 'package.json'],
  'functions/': ['src/core/steps/', 'src/core/routes/', 'src/runtime/aws/'],
  // IAM conditions are derived from the table's keys and the names of the search index and the link signing key.
  'lib/': [
    ...ports,
    'src/adapters/aws/permissions.ts',
    'src/adapters/evidence/permissions.ts',
    'src/adapters/evidence/registry.ts',
    'src/adapters/opensearch/mapping.ts',
    'src/runtime/aws/deployed-clusters.ts',
    'src/core/store/keys.ts',
    'src/core/approvals/link.ts',
    'statemachines/',
  ],
  'console/': [contracts],
};

const ioPackages = /^(node:(?!crypto$|util$)|@aws-sdk\/|@kubernetes\/|(hono|ws|nodemailer)$)/;

function findViolations(path: string, text: string): string[] {
  const folder = path.split('/')[2] ?? '';
  const rule = Object.entries(allowedImports)
    .map(([pattern, allowed]) => ({ module: pattern.replace('*', folder), allowed }))
    .find(({ module }) => path.startsWith(module));
  if (rule === undefined) return [`${path} belongs to no module; add its folder to allowedImports`];

  const isAllowed = (specifier: string): boolean => {
    if (specifier.startsWith('.')) {
      const target = posix.join(posix.dirname(path), specifier);
      return [rule.module, ...rule.allowed].some((prefix) => target.startsWith(prefix));
    }
    // Contracts also run in the browser.
    if (rule.module === contracts) return specifier === 'zod';
    return !(/^src\/(core|asl)\//.test(path) && ioPackages.test(specifier));
  };
  return listImports(path, text)
    .filter((specifier) => !isAllowed(specifier))
    .map((specifier) => `${path} must not import ${specifier}`);
}

test('all imports respect the module boundaries', () => {
  const files = listFiles('{src,lib,functions,console}/**/*.{ts,tsx}');
  expect(files).toContain('src/core/ports.ts');
  expect(files.flatMap((path) => findViolations(path, readText(path)))).toEqual([]);
});

test.each([
  ['src/core/unlisted/a.ts', ''],
  ['src/contracts/a.ts', "import type { Ports } from '../core/ports.ts';"],
  ['src/contracts/a.ts', "export * from '../core/ports.ts';"],
  ['src/contracts/a.ts', "type Ports = import('../core/ports.ts').Ports;"],
  ['src/contracts/a.ts', "await import('node:crypto');"],
  ['src/core/store/a.ts', "import '../incidents/b.ts';"],
  ['src/core/store/a.ts', "import 'node:fs';"],
  ['src/core/model/a.ts', "import '../causes/b.ts';"],
  ['src/core/causes/a.ts', "import '../ports.ts';"],
  ['src/core/steps/a.ts', "import '../../adapters/sqlite/b.ts';"],
  ['src/adapters/sqlite/a.ts', "import '../dynamodb/b.ts';"],
  ['src/runtime/aws/a.ts', "import '../local/b.ts';"],
  ['console/a.tsx', "import '../src/core/policy/b.ts';"],
])('reports %s: %s', (path, text) => {
  expect(findViolations(path, text)).toHaveLength(1);
});
