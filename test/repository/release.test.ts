import { expect, test } from 'vitest';
import { parse } from 'yaml';
import manifest from '../../package.json' with { type: 'json' };
import { readText } from '../support/source-files.ts';

test('the package, the chart and the changelog have one version', () => {
  const { version } = manifest;
  expect(parse(readText('deploy/helm/mendgate/Chart.yaml'))).toMatchObject({ version, appVersion: version });
  expect(readText('CHANGELOG.md').match(/(?<=^## )\S+/gm)).toContain(version);
});
