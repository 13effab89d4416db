import { join } from 'shlex';
import type { GuardRequest, GuardResult } from '../../../../contracts/config/guard.ts';
import type { ConnectionType, ConnectorRequest } from '../../../../contracts/connectors/request.ts';
import type { RunbookCommand } from '../../../../contracts/runbooks/definition.ts';
import { toCliName } from '../../../../views/commands/aws.ts';
import type { CommandGuard } from '../../../policy/command-guard/guard.ts';
import {
  createRunbookError,
  fillTemplate,
  parseTemplate,
  type Resolver,
  rejectRedacted,
  renderJson,
  renderObject,
  renderText,
  resolveScalar,
  type Scalar,
} from '../template.ts';
import { renderShell } from './shell.ts';

/** A command with its values filled in. */
export interface RenderedCommand {
  request: ConnectorRequest;
  /** The request as users see it. It is not redacted. */
  text: string;
  guard: GuardResult;
}

/** `equivalent` is what the command guard checks. */
type Rendering = Omit<RenderedCommand, 'guard'> & { equivalent: GuardRequest };

/** A checkpoint must be able to show all of a command. */
const maxTextLength = 8000;

/**
 * Builds the request for a command and classifies it with the command guard.
 *
 * @throws MendgateError if an expression fails or a value cannot be passed safely.
 */
export function renderCommand(
  command: RunbookCommand,
  type: ConnectionType,
  resolve: Resolver,
  guard: CommandGuard,
): RenderedCommand {
  const { request, text, equivalent } = render(command, type, rejectRedacted(resolve));
  if (text.length > maxTextLength)
    throw createRunbookError(`the command is too long: found ${text.length} characters, max ${maxTextLength}`);
  const result = guard(equivalent);
  // The author of an HTTP or AWS step did not write the command that the reason is about.
  const isTranslated = command.http !== undefined || command.aws !== undefined;
  const program = equivalent.command.split(' ', 1)[0];
  const reason = isTranslated ? `The step is checked like a call of ${program}. ${result.reason}` : result.reason;
  return { request, text, guard: result.verdict === 'allow' ? result : { ...result, reason } };
}

/** Throws if the guard refuses a command or, with `isReadOnly`, if it does not find it read-only. */
export function assertPermitted({ verdict, rule, reason }: GuardResult, isReadOnly: boolean): void {
  if (verdict === 'refuse') throw createRunbookError(`refused by the command guard (rule ${rule}): ${reason}`);
  if (isReadOnly && verdict !== 'allow')
    throw createRunbookError(`this command must be read-only (rule ${rule}): ${reason}`);
}

function render(
  { run = '', instance, sql, http, aws }: RunbookCommand,
  type: ConnectionType,
  resolve: Resolver,
): Rendering {
  if (sql !== undefined) return renderSql(sql.trim(), type, resolve);
  if (http !== undefined) return renderHttp(http, resolve);
  if (aws !== undefined) return renderAws(aws, resolve);
  const command = renderShell(run.trim(), resolve);
  const host = instance && renderText(instance, resolve);
  return {
    request: { type: 'shell', command, instance: host },
    text: host === undefined ? command : `${command}\n# on instance ${JSON.stringify(host)}`,
    equivalent: { command, shell: 'bash' },
  };
}

const sqlLiteralsAndComments = /'[^']*'|"[^"]*"|`[^`]*`|--.*|\/\*[\s\S]*?\*\/|(\$\w*\$)[\s\S]*?\1/g;
/** These run a string as SQL, so binding it protects nothing. */
const dynamicSql =
  /\b(exec|execute|prepare|sp_executesql|dblink\w*|query_to_xml\w*|ts_stat|ts_rewrite|crosstab\d?|openquery)\b/i;

function renderSql(template: string, type: ConnectionType, resolve: Resolver): Rendering {
  const { literals, expressions } = parseTemplate(template);
  const code = literals.join('\0').replace(sqlLiteralsAndComments, ' ');
  if (code.split('\0').length !== literals.length)
    throw createRunbookError('an expression in SQL is a bound parameter, so it cannot be in quotes or a comment');
  if (expressions.length > 0 && dynamicSql.test(code))
    throw createRunbookError('a statement that runs a string as SQL cannot contain an expression');
  const values = expressions.map((expression) => resolveScalar(expression, resolve));
  const text = fillTemplate(template, (_, index) => (type === 'postgres' ? `$${index + 1}` : '?'));
  const bindings = values.map((value, index) => `-- parameter ${index + 1} = ${JSON.stringify(value)}`);
  return {
    request: { type: 'sql', text, values },
    text: [text, ...bindings].join('\n'),
    equivalent: { command: fillTemplate(template, (_, index) => toInertLiteral(values[index] ?? '')), shell: type },
  };
}

/** Only for the guard, which must see the same statement as the server, whatever the value. */
const toInertLiteral = (value: Scalar): string =>
  typeof value === 'string' ? `'${value.replace(/[^\w./]/g, '_')}'` : ` ${value}`;

function renderHttp(
  { method, url: template, headers: given = {}, json }: NonNullable<RunbookCommand['http']>,
  resolve: Resolver,
): Rendering {
  if (!/^(\/(?!\/)|https?:\/\/[^/]+(\/|$))/.test(template) || /^https?:\/\/[^/]*\$\{\{/.test(template))
    throw createRunbookError('url must start with / or with a fixed host, such as https://api.example.com/');
  const url = fillTemplate(template, (expression, _, preceding) => {
    const value = String(resolveScalar(expression, resolve));
    // Some proxies decode a path before they normalize it.
    if (!preceding.includes('?') && (value === '' || /(^|[/\\])\.\.?($|[/\\;])/.test(value)))
      throw createRunbookError(`the value of ${expression} would change the path of the URL`);
    return encodeURIComponent(value.toWellFormed());
  });
  if (/\/providers\/.*\/runcommand/i.test(url))
    throw createRunbookError('the command guard cannot check Azure Run Command: use a run step over SSH');
  const body = json === undefined ? undefined : JSON.stringify(renderJson(json, resolve));
  const headers = {
    ...(body !== undefined && { 'content-type': 'application/json' }),
    ...Object.fromEntries(
      Object.entries(given).map(([name, value]) => [name.toLowerCase(), renderText(value, resolve)]),
    ),
  };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
  if (lines.some((line) => /[^ -~]/.test(line))) throw createRunbookError('a header can contain only printable ASCII');
  if (Object.keys(headers).some((name) => /^x-(http-)?method/.test(name)))
    throw createRunbookError('a header cannot override the method: set method instead');
  return {
    request: { type: 'http', method, url, headers, body },
    text: [`${method} ${url}`, ...lines, ...(body === undefined ? [] : ['', body])].join('\n'),
    equivalent: { command: join(['curl', '-X', method, url.replace(/^\//, 'https://host/')]), shell: 'bash' },
  };
}

function renderAws(
  { service, operation, input: template = {} }: NonNullable<RunbookCommand['aws']>,
  resolve: Resolver,
): Rendering {
  if (
    /^(SendCommand|ExecuteCommand|StartSession|CreateAssociation\w*|(Batch)?Execute(Statement|Transaction))$/.test(
      operation,
    )
  )
    throw createRunbookError(`the command guard cannot check the code in ${operation}: use a run or sql step`);
  const input = renderObject(template, resolve);
  const options = Object.entries(input)
    .filter(([, value]) => value !== false)
    .map(
      ([name, value]) =>
        `--${toCliName(name)}${typeof value !== 'object' && /^\w+$/.test(String(value)) ? `=${value}` : ''}`,
    );
  return {
    request: { type: 'aws', service, operation, input },
    text: `${service}:${operation} ${JSON.stringify(input)}`,
    equivalent: { command: join(['aws', service, toCliName(operation), ...options]), shell: 'bash' },
  };
}
