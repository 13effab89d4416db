import type { DryRunMethod } from '../../contracts/remediation/dry-run.ts';

const summaries: Record<DryRunMethod, string> = {
  server: 'Accepted by the API server.',
  git: 'The API server accepted the equivalent change.',
  aws: 'Current state checked. AWS has no dry run.',
  docker: 'Current state checked. Docker has no dry run.',
  runbook: 'Steps checked. Runbook commands have no dry run.',
  skipped: 'Skipped, because Mendgate may not make the change.',
};

/** Says what a dry run has shown. The console, email, chat and the CLI claim no more than this. */
export function describeDryRun({ ok, methods }: { ok: boolean; methods: DryRunMethod[] }) {
  return {
    summary: ok ? methods.map((method) => summaries[method]).join(' ') || 'The checks passed.' : 'The checks failed.',
    /** Whether an API server tried every step, so that a rollback that passed counts as verified. */
    isServerSide: methods.length > 0 && methods.every((method) => method === 'server'),
  };
}
