// The rules by which vendors reject a request, from their API references and SDKs. Each check returns the first violation.

type Schema = { properties?: Record<string, Schema>; required?: string[]; [keyword: string]: unknown };

/** A content block, a message or an item of any of the APIs. */
export interface Part {
  type?: string;
  role?: string;
  id?: string;
  name?: string;
  text?: string;
  content?: string | Part[] | null;
  output?: string;
  call_id?: string;
  tool_call_id?: string;
  tool_use_id?: string;
  tool_calls?: { id: string }[];
  thinking?: unknown;
  signature?: string;
  encrypted_content?: string;
  toolUse?: { toolUseId: string };
  toolResult?: { toolUseId: string; content: Part[] };
  reasoningContent?: { reasoningText?: { text: string; signature: string } };
  cachePoint?: object;
}

type Tool = { name?: string; strict?: boolean; parameters?: Schema; function?: Tool; toolSpec?: Tool };

/** The body of a request to any of the APIs. */
export type Body = {
  model?: string;
  system?: Part['content'];
  messages?: Part[];
  input?: Part[];
  tools?: Tool[];
  toolConfig?: { tools: Tool[]; toolChoice?: object };
  inferenceConfig?: { temperature?: number };
  additionalModelRequestFields?: Record<string, unknown>;
  outputConfig?: { effort?: string };
  output_config?: { effort?: string };
  response_format?: { json_schema?: { strict?: boolean; schema: Schema } };
  text?: { format?: { strict?: boolean; schema: Schema } };
  [field: string]: unknown;
};

/** The API that a request is for. Mistral has the paths of Chat Completions, and other rules. */
export type Api = 'anthropic' | 'bedrock' | 'chat' | 'responses' | 'mistral';

type Rule = [isBroken: unknown, message: string];
type Turn = { role: string | undefined; calls: string[]; results: string[] };

/** Signs reasoning, so that a change of it is noticed when it comes back. */
export const sign = (thinking: unknown): string => `signature of ${thinking}`;

/** Returns the error message with which the vendor would answer HTTP 400, if it would. */
export function findViolation(api: Api, model: string, body: Body): string | undefined {
  const names = (body.tools ?? body.toolConfig?.tools ?? []).map(
    (tool) => (tool.function ?? tool.toolSpec ?? tool).name,
  );
  const rules: Rule[] = [
    [names.some((name) => !/^[\w-]{1,64}$/.test(name ?? '')), 'A name must match ^[a-zA-Z0-9_-]{1,64}$.'],
    ...{ anthropic, bedrock, chat, responses, mistral }[api](model, body),
  ];
  return rules.find(([isBroken]) => isBroken)?.[1];
}

const listParts = ({ content }: Part): Part[] =>
  typeof content === 'string' ? [{ type: 'text', text: content }] : (content ?? []);
const count = (body: Body, field: string) => JSON.stringify(body).split(`"${field}":`).length - 1;
const sort = (ids: string[] = []) => ids.toSorted().join();

/** Each call has one result, in the next turn. */
const checkResults = (turns: Turn[]): Rule => [
  [...turns, undefined].some((turn, index) => sort(turn?.results) !== sort(turns[index - 1]?.calls)),
  'Each call must be followed immediately by its result.',
];

/** The rules of the APIs whose messages consist of blocks. */
function checkBlocks(messages: Part[]): Rule[] {
  const turns = messages.map((message) => ({
    role: message.role,
    calls: listParts(message).flatMap((part) => (part.type === 'tool_use' ? part.id : part.toolUse?.toolUseId) ?? []),
    results: listParts(message).flatMap((part) => part.tool_use_id ?? part.toolResult?.toolUseId ?? []),
  }));
  const blocks = messages.flatMap(listParts);
  const isForged = ({ type, thinking, signature, reasoningContent }: Part) => {
    const signed = type === 'thinking' ? { text: thinking, signature } : reasoningContent?.reasoningText;
    return signed !== undefined && signed.signature !== sign(signed.text);
  };
  return [
    [
      turns[0]?.role !== 'user' || turns.at(-1)?.role !== 'user',
      'A conversation must start and end with a user message.',
    ],
    [messages.some((message) => listParts(message).length === 0), 'All messages must have non-empty content.'],
    [blocks.some(({ text }) => text?.trim() === ''), 'Text content blocks must be non-empty.'],
    [blocks.some(isForged), 'Invalid `signature` in `thinking` block'],
    checkResults(turns),
  ];
}

function checkClaude(model: string, options: Record<'temperature' | 'effort' | 'thinking', unknown>): Rule[] {
  const { temperature, effort, thinking } = options;
  const isEarly = /claude-(3|[a-z]+-4(-[015]|-\d{8})\b)/.test(model);
  const isCurrent = /claude-[a-z]+-(4-[78]|[5-9])\b/.test(model);
  return [
    [temperature !== undefined && isCurrent, '`temperature` is deprecated for this model.'],
    [temperature !== undefined && thinking, '`temperature` may only be set to 1 when thinking is enabled.'],
    [isEarly && (effort ?? thinking), 'This model does not support the effort parameter.'],
  ];
}

function anthropic(model: string, body: Body): Rule[] {
  const { messages = [], temperature, thinking } = body;
  const isResultLate = (message: Part) =>
    listParts(message).some((part, n, parts) => part.tool_use_id && n > 0 && !parts[n - 1]?.tool_use_id);
  return [
    [body.max_tokens === undefined, 'max_tokens: Field required'],
    [count(body, 'cache_control') > 4, 'A maximum of 4 blocks with cache_control may be provided.'],
    [messages.some(isResultLate), 'Results must come first in their message.'],
    ...checkBlocks(messages),
    ...checkClaude(model, { temperature, thinking, effort: body.output_config?.effort }),
  ];
}

function bedrock(model: string, body: Body): Rule[] {
  const { messages = [], inferenceConfig: { temperature } = {}, additionalModelRequestFields: fields = {} } = body;
  const isGpt = /openai\.gpt-\d/.test(model);
  return [
    [messages.some(({ role }, n) => role === messages[n - 1]?.role), 'A conversation must alternate between roles.'],
    [count(body, 'cachePoint') > 4, 'A maximum of 4 blocks with cachePoint may be provided.'],
    [count(body, 'toolUse') > 0 && !body.toolConfig, 'The toolConfig field must be defined when using toolUse blocks.'],
    [fields.thinking && body.toolConfig?.toolChoice, 'Thinking may not be enabled when tool_choice forces tool use.'],
    [isGpt && fields.reasoning_effort, "Unknown parameter: 'reasoning_effort'."],
    [isGpt && temperature !== undefined, "This model doesn't support the temperature field."],
    ...checkBlocks(messages),
    ...checkClaude(model, { temperature, thinking: fields.thinking, effort: body.outputConfig?.effort }),
  ];
}

/** Strict mode needs every object to be closed, and to require all of its properties. */
function isLoose(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const { type, properties = {}, required = [], additionalProperties } = value as Schema;
  const isOpen = additionalProperties !== false || Object.keys(properties).some((name) => !required.includes(name));
  return (type === 'object' && isOpen) || Object.values(value).some(isLoose);
}

const isReasoningGpt = (model: string) => /^(gpt-[5-9]|o\d)/.test(model);

function checkOpenAi(model: string, body: Body, effort: unknown): Rule[] {
  const format = body.response_format?.json_schema ?? body.text?.format;
  return [
    [
      format?.strict && isLoose(format.schema),
      "Invalid schema for response_format 'reply': 'required' must list every key.",
    ],
    [isReasoningGpt(model) && body.temperature !== undefined, "Unsupported parameter: 'temperature'."],
    [model.startsWith('gpt-4') && effort, "Unsupported parameter: 'reasoning.effort'."],
    [String(body.prompt_cache_key).length > 64, "Invalid 'prompt_cache_key': string too long."],
  ];
}

/** Joins the results that follow a reply into one turn. */
function checkChatResults(messages: Part[]): Rule {
  const turns: Turn[] = [];
  for (const { role, tool_calls: calls = [], tool_call_id: id } of messages) {
    if (role !== 'tool' || turns.at(-1)?.role !== 'tool')
      turns.push({ role, calls: calls.map(({ id }) => id), results: [] });
    if (id !== undefined) turns.at(-1)?.results.push(id);
  }
  return checkResults(turns);
}

function chat(model: string, body: Body): Rule[] {
  const effort = body.reasoning_effort ?? (/^gpt-(5\.[6-9]|[6-9])/.test(model) ? 'medium' : 'none');
  return [
    [
      body.tools && effort !== 'none' && /^gpt-(5\.[4-9]|[6-9])/.test(model),
      `Function tools with reasoning_effort are not supported for ${model} in /v1/chat/completions. Use /v1/responses.`,
    ],
    [
      isReasoningGpt(model) && body.max_tokens,
      "Unsupported parameter: 'max_tokens'. Use 'max_completion_tokens' instead.",
    ],
    ...checkOpenAi(model, body, body.reasoning_effort),
    checkChatResults(body.messages ?? []),
  ];
}

function responses(model: string, body: Body): Rule[] {
  const { input = [], tools = [] } = body;
  const listIds = (type: string) => input.flatMap((item) => (item.type === type ? (item.call_id ?? []) : []));
  const reasoning = input.filter(({ type }) => type === 'reasoning');
  const lacksReasoning = ({ type, id }: Part) =>
    type === 'function_call' && id && !reasoning.some((item) => id.startsWith(`fc_${item.id}_`));
  return [
    [body.messages ?? body.max_tokens ?? body.response_format, 'Unsupported parameter of Chat Completions.'],
    [Number(body.max_output_tokens) < 16, "Invalid 'max_output_tokens': integer below minimum value."],
    [
      tools.some((tool) => tool.strict !== false && isLoose(tool.parameters)),
      "Invalid schema for function: 'required' must list every key.",
    ],
    [
      count(body, 'prompt_cache_breakpoint') && /^(o\d|gpt-5(\.[1-5])?($|-))/.test(model),
      'prompt_cache_breakpoint is not supported on this model.',
    ],
    [sort(listIds('function_call')) !== sort(listIds('function_call_output')), 'No output found for a call.'],
    [input.some(lacksReasoning), "Item of type 'function_call' was provided without its required 'reasoning' item."],
    [
      body.store === false && reasoning.some((item) => item.encrypted_content !== sign(item.id)),
      'The encrypted content could not be verified.',
    ],
    ...checkOpenAi(model, body, body.reasoning),
  ];
}

const mistralFields = [
  'model',
  'messages',
  'tools',
  'temperature',
  'max_tokens',
  'response_format',
  'reasoning_effort',
];

function mistral(_model: string, body: Body): Rule[] {
  const { messages = [], reasoning_effort: effort = 'none' } = body;
  const extra = Object.keys(body).find((field) => !mistralFields.includes(field));
  const ids = messages.flatMap(({ tool_calls: calls = [] }) => calls.map(({ id }) => id));
  return [
    [extra ?? count(body, 'reasoning_content'), `Extra inputs are not permitted: ${extra ?? 'reasoning_content'}`],
    [effort !== 'none' && effort !== 'high', "reasoning_effort must be 'none' or 'high'."],
    [ids.some((id) => !/^[a-zA-Z\d]{9}$/.test(id)), 'A call ID must be a-z, A-Z, 0-9, with a length of 9.'],
    [
      messages.some(({ role }, n) => role === 'user' && messages[n - 1]?.role === 'tool'),
      "Unexpected role 'user' after role 'tool'",
    ],
    checkChatResults(messages),
  ];
}
