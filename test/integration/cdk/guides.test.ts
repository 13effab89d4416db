// @module-tag slow
// Synthesizes each deployment file and snippet in the documentation for users, with the validation of `cdk synth`.
import { writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { compileFunction } from 'node:vm';
import * as cdk from 'aws-cdk-lib';
import { Alarm } from 'aws-cdk-lib/aws-cloudwatch';
import { Code, Function as Lambda, Runtime } from 'aws-cdk-lib/aws-lambda';
import type { Construct } from 'constructs';
import { expect, expectTypeOf, test } from 'vitest';
import { type DeploymentConfig, importConfigFile, readContext } from '../../../lib/context.ts';
import { Mendgate } from '../../../lib/mendgate.ts';
import type { MendgateProps } from '../../../lib/props.ts';
import { createStubCode, createTestApp, validateStack } from '../../support/cdk.ts';
import { findSnippets } from '../../support/guide-snippets.ts';
import { createTempDir } from '../../support/process/run-cli.ts';
import { listFiles, readText, root } from '../../support/source-files.ts';

const timeout = 120_000;
const snippets = listFiles('*.md', 'docs/**/*.md')
  .filter((page) => !page.startsWith('docs/contributing/') && page !== 'CHANGELOG.md')
  .flatMap((page) => findSnippets(readText(page)).map((snippet) => ({ ...snippet, page })));
const fragments = snippets.filter((snippet) => snippet.kind === 'options');
const files = snippets.filter(({ kind }) => kind === 'file');
const apps = snippets.filter(({ kind }) => kind === 'app');

function writeFile(name: string, text: string): string {
  const path = join(createTempDir(), name);
  writeFileSync(path, text);
  return path;
}

/** Writes the file of the guide's first deployment, with further options. The reader supplies the files that they name. */
function writeMergedFile(options: object): string {
  const first = files.find(({ page }) => page === 'docs/guides/deploy-aws.md') ?? expect.unreachable();
  const certificates = 'caFile' in options && { caFile: writeFile('ca.pem', rootCertificates[0] ?? '') };
  const document = 'configuration' in options && { configuration: 'deploy/configuration.yaml' };
  const merged = {
    ...(importConfigFile(writeFile('first.ts', first.text)) as object),
    ...options,
    ...certificates,
    ...document,
  };
  return writeFile('prod.ts', `export default ${JSON.stringify(merged)};`);
}

test('every snippet is of a known kind, and each kind is found', () => {
  expect(snippets.filter(({ kind }) => kind === 'unclassified')).toEqual([]);
  expect(new Set(snippets.map(({ kind }) => kind))).toEqual(new Set(['file', 'options', 'app']));
});

test.each([
  ['a block that is no options', '```ts\nconst app = deploy();\n```'],
  ['a block without a language', '```\nvpc: { subnetIds }\n```'],
  ['a field without its option', "Give the cluster `secret: 'cluster.prod'`."],
  ['a misspelled option', "Set `emailForm: 'ops@example.com'`."],
  ['an option with a placeholder', 'Set `awsRegions: [REGION]`.'],
])('%s is not classified', (_, markdown) => {
  expect(findSnippets(markdown)).toMatchObject([{ kind: 'unclassified' }]);
});

test.each(fragments)('$page: $text is valid without any other snippet', ({ options }) => {
  expect(() => readContext({ 'mendgate:config': writeMergedFile(options) })).not.toThrow();
});

test('the type of a deployment file lets an evidence source omit its defaults', () => {
  expectTypeOf<[{ kind: 'eks'; id: 'prod'; evidence: [{ type: 'datadog'; secret: 'cluster.prod' }] }]>().toExtend<
    DeploymentConfig['clusters']
  >();
});

/** Merges snippets that set different options. One that turns something off could hide the fault of one that does not. */
function combine(all: readonly object[]): object[] {
  const turnsOff = (options: object) => /:(false|"off"|\[\]|\{\})/.test(JSON.stringify(options));
  const groups: object[] = [];
  for (const options of all) {
    const fits = (group: object) =>
      turnsOff(group) === turnsOff(options) && Object.keys(options).every((name) => !(name in group));
    const group = groups.find(fits);
    if (group) Object.assign(group, options);
    else groups.push({ ...options });
  }
  return groups;
}

const groups = combine(fragments.map(({ options }) => options));

test.for([
  ...listFiles('deployments/example.ts').map((name) => ({ name, write: () => join(root, name) })),
  ...files.map(({ page, text }) => ({ name: `the file in ${page}`, write: () => writeFile('prod.ts', text) })),
  ...groups.map((options) => ({ name: Object.keys(options).join(), write: () => writeMergedFile(options) })),
])('synthesizes $name', { timeout }, ({ write }) => {
  expect(() => validateStack({ config: write() })).not.toThrow();
});

/** Creates what the guides assume that the reader's app already has. */
function createReaderApp(app: cdk.App) {
  const env = { account: '111122223333', region: 'eu-west-1' };
  const shop = new cdk.Stack(app, 'Shop', { env });
  const code = Code.fromInline('exports.handler = () => {};');
  const checkout = new Lambda(shop, 'Checkout', { code, handler: 'index.handler', runtime: Runtime.NODEJS_LATEST });
  const checkoutErrors = new Alarm(shop, 'Errors', {
    metric: checkout.metricErrors(),
    threshold: 1,
    evaluationPeriods: 1,
  });
  return { stack: new cdk.Stack(app, 'Ops', { env }), checkout, checkoutErrors };
}

/** The construct, with stubs in place of the built functions. */
class UnbuiltMendgate extends Mendgate {
  constructor(scope: Construct, id: string, props: MendgateProps) {
    super(scope, id, { ...props, code: createStubCode() });
  }
}

test.for(apps)('synthesizes the app in $page (%$)', { timeout }, async ({ text }) => {
  const app = createTestApp();
  const importStatement = /^import (\{[^}]*\}) from ('.*');$/gm;
  const modules: Record<string, object> = {
    'mendgate/cdk': { Mendgate: UnbuiltMendgate },
    'aws-cdk-lib': { ...cdk, App: new Proxy(cdk.App, { construct: () => app }) },
  };
  const scope = {
    ...createReaderApp(app),
    Mendgate: UnbuiltMendgate,
    load: (name: string) => modules[name] ?? import(name),
  };
  const body = stripTypeScriptTypes(text).replace(importStatement, 'const $1 = await load($2);');
  await compileFunction(`return (async () => {\n${body}\n})();`, Object.keys(scope))(...Object.values(scope));
  expect(app.synth().stacks.filter(({ template }) => template.Metadata?.Mendgate)).toHaveLength(1);
});
