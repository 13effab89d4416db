import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { ProbeSettings, setRequestQueries } from '../../contracts/probes/settings.ts';
import { sanitizeLine } from '../../text/text.ts';
import { describeCounts, describeMatch, listMatchedLabels } from '../../views/probes/request-queries.ts';
import { defineCommand } from '../define-command.ts';
import { colorize, printLine } from '../output/terminal.ts';

interface Options {
  namespace: string;
  cluster?: string;
  totalQuery?: string;
  errorQuery?: string;
  save?: true;
}

/** The `services requests` command. */
export const requestQueriesCommand = defineCommand({
  usage: 'requests <name>',
  description: 'Show how the requests to a workload or Service are counted, or try your own queries',
  options: [
    new Option('-n, --namespace <name>', 'Its namespace').makeOptionMandatory(),
    new Option('--cluster <id>', 'Its cluster (default: the only one)'),
    new Option('--total-query <promql>', 'The query for all requests'),
    new Option('--error-query <promql>', 'The query for failed requests'),
    new Option('--save', 'Save the queries in the probes setting, unless the preview finds a problem'),
  ],
  examples: [
    'services requests cart -n shop',
    `services requests cart -n shop --total-query 'sum(rate(orders_total[5m]))' --error-query 'sum(rate(orders_failed_total[5m]))'`,
  ],
  async run({ client, args: { name } }, { namespace, cluster, totalQuery, errorQuery, save }: Options) {
    const requests = totalQuery && errorQuery ? { totalQuery, errorQuery } : undefined;
    if (requests === undefined && (totalQuery !== undefined || errorQuery !== undefined || save))
      throw new MendgateError('InvalidInput', 'a query is missing', 'Pass both --total-query and --error-query.');
    const target = { kind: 'Workload', namespace, name };
    const preview = await client.call('preview-requests', { body: { cluster, target, requests } });
    if (preview.problems.length > 0) process.exitCode = 1;
    if (!save || !requests || preview.problems.length > 0) return { ...preview, savedVersion: null };
    const params = { name: 'probes' };
    const { document, version } = await client.call('get-setting', { params });
    const body = setRequestQueries(ProbeSettings.parse(document), { cluster: preview.cluster, target, requests });
    const saved = await client.call('put-setting', { params, body, ifMatch: `"${version}"` });
    return { ...preview, savedVersion: saved.version };
  },
  print({ counters, problems, notes, savedVersion }, _, { totalQuery }: Options) {
    for (const counter of counters) {
      printLine(colorize('bold', sanitizeLine(`Source ${counter.source}: ${counter.name}`)));
      for (const line of describeCounts(counter)) printLine(`  ${line}`);
      for (const match of counter.matches) {
        printLine(`  ${sanitizeLine(describeMatch(match))}`);
        for (const line of listMatchedLabels(match)) printLine(`    ${sanitizeLine(line)}`);
      }
      printLine();
    }
    for (const problem of problems) printLine(`${colorize('yellow', 'Problem')}: ${sanitizeLine(problem)}`);
    for (const note of notes) printLine(sanitizeLine(note));
    if (savedVersion !== null) printLine(`Saved the queries in version ${savedVersion} of the probes setting.`);
    else if (totalQuery)
      printLine(`The queries were not saved.${problems.length > 0 ? '' : ' To save them, add --save.'}`);
  },
});
