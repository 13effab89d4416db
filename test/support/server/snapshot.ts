import { join } from 'node:path';
import { expect } from 'vitest';
import { createTempDir, mendgate } from '../process/run-cli.ts';
import type { HttpTestServer } from './http.ts';
import { tokenFor } from './test-server.ts';

type Server = Pick<HttpTestServer, 'address' | 'incident'>;

/** Exports an incident, by default the server's only one, with the CLI, and returns the file. */
export async function exportIncident(server: Server, id?: string): Promise<string> {
  const file = join(createTempDir(), 'incident.json.gz');
  const options = ['--export', file, '--server', server.address, '--token', tokenFor('vera')];
  const result = await mendgate('incidents', 'evidence', id ?? (await server.incident()).id, ...options);
  expect(result).toMatchObject({ code: 0, stderr: expect.stringContaining('Review it before you share it') });
  return file;
}

/** Asserts that `diagnose --plan` gets the findings of the server's only incident from its export, and returns the JSON output. */
export async function expectExportToMatch(server: Server) {
  const { stdout, stderr } = await mendgate(
    'diagnose',
    '--plan',
    '--snapshot',
    await exportIncident(server),
    '--format',
    'json',
  );
  expect(stderr).toBe('');
  const output = JSON.parse(stdout);
  const { findings, observations, evidenceGaps } = output.diagnosis;
  const { diagnosis } = await server.incident();
  expect({ findings, evidenceGaps }).toEqual({ findings: diagnosis?.findings, evidenceGaps: diagnosis?.evidenceGaps });
  expect(observations).toEqual(diagnosis?.observations);
  return output;
}
