// Muster's own lint rules. Each forbids the syntax that its selectors match.
interface Context {
  report(problem: { readonly node: unknown; readonly message: string }): void;
}

interface Rule {
  create(context: Context): Record<string, (node: unknown) => void>;
}

function forbid(message: string, ...selectors: readonly string[]): Rule {
  return {
    create: (context) =>
      Object.fromEntries(
        selectors.map((selector) => [selector, (node) => context.report({ node, message })]),
      ),
  };
}

const rules = {
  'no-default-export': forbid('Use named exports.', 'ExportDefaultDeclaration'),
  'no-barrel': forbid('Import from the file itself; no barrels.', 'ExportAllDeclaration'),
  'no-module-state': forbid(
    'No module state.',
    "Program > VariableDeclaration[kind='let']",
    "Program > ExportNamedDeclaration > VariableDeclaration[kind='let']",
  ),
  'no-packed-declaration': forbid(
    'Declare one variable in a statement.',
    ":not(ForStatement) > VariableDeclaration > VariableDeclarator[id.type='ArrayPattern'] > ArrayExpression.init:not(:has(SpreadElement))",
  ),
  'no-system-time': forbid(
    'Use the injected Clock (base/clock.ts).',
    "CallExpression[callee.object.name='Date'][callee.property.name='now']",
    'CallExpression[callee.name=/^set(Timeout|Interval)$/]',
  ),
  'no-fixed-wait': forbid(
    'Wait for a condition with eventually or waitUntil. If time itself is the input, use elapse.',
    'ExpressionStatement > AwaitExpression > CallExpression[callee.name=/^(delay|sleep|setTimeout)$/]',
    "AwaitExpression > NewExpression CallExpression[callee.name='setTimeout'][arguments.0.name='resolve']",
    "CallExpression[callee.property.name='waitForTimeout']",
  ),
  'no-unseeded-choice': forbid(
    'Use Math.random, fast-check or readSeed, which follow MUSTER_TEST_SEED.',
    "ImportSpecifier[imported.name='randomInt']",
  ),
  'no-environment': forbid(
    'Settings come in as arguments; only daemon, cli, scripts and benchmarks read the environment.',
    "MemberExpression[object.name='process'][property.name='env']",
  ),
  // A client asks through a spec or a kind, and a controller or host agent reports the result.
  'no-status-write': forbid(
    'A client never writes a status: have a controller do it.',
    "Property:matches([key.name='subresource'], [key.value='subresource']) Literal[value='status']",
    'Literal[value=/\\u002Fstatus($|\\?)/]',
    'TemplateElement[value.raw=/\\u002Fstatus($|\\?)/]',
    "ImportDeclaration[source.value=/runtime\\u002Fcommit/] > ImportSpecifier[imported.name='commit']",
  ),
  'no-html': forbid(
    'Any text may be hostile: render it as text.',
    ':matches(Identifier, JSXIdentifier)[name=/^(dangerouslySetInnerHTML|(inner|outer|insertAdjacent)HTML)$/]',
  ),
};

// oxlint-disable-next-line muster/no-default-export -- Oxlint loads a plugin by its default export
export default { meta: { name: 'muster' }, rules };
