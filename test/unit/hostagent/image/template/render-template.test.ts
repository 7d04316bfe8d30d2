import assert from 'node:assert/strict';
import fc from 'fast-check';
import {
  TemplateError,
  type Variables,
} from '../../../../../src/hostagent/image/template/parse-expression.ts';
import { renderTemplate } from '../../../../../src/hostagent/image/template/render-template.ts';

const variables: Variables = new Map([
  ['instance', new Map([['name', 'web']])],
  [
    'config',
    new Map([
      ['user.b', '<2>'],
      ['user.a', '1'],
    ]),
  ],
  ['properties', new Map([['default', '#cloud-config']])],
]);

describe('hostagent/image/template/render-template', () => {
  for (const [text, want] of [
    ['127.0.1.1 {{ instance.name }}\n', '127.0.1.1 web\n'],
    ['{{ config_get("user.b", "") }}{{config["user.a"]}}', '<2>1'],
    ["{{ config_get('user.user-data', properties.default) }}", '#cloud-config'],
    ['{{ nothing.there|default:"so"|upper }} {{ "A"|lower|safe }}', 'SO a'],
    ['{{ instance.constructor }}{{ instance.name.length }}{{ __proto__ }}', ''],
    ['a {#- no -#} b {%- if true -%} \n c{% endif %}', 'abc'],
    ['{% if config_get("x", "") != "" %}1{% elif "user.a" in config %}2{% else %}3{% endif %}', '2'],
    ['{% if not instance or (false and true) %}1{% else %}{{ "a" == "a" }}{% endif %}', 'True'],
    ['{% if false and false or true %}1{% endif %}', '1'],
    ['{% for key, value in config sorted %}{{ key }}={{ value }};{% endfor %}', 'user.a=1;user.b=<2>;'],
  ] as const) {
    it(`fills in ${JSON.stringify(text)}`, () => {
      assert.equal(renderTemplate(text, variables), want);
    });
  }

  for (const [name, text, want] of [
    ['to read files', '{% include "/etc/shadow" %}', /the tag {% include %} is not understood/],
    ['an unknown filter', '{{ a|wordwrap }}', /has a syntax error at wordwrap/],
    ['a call', '{{ instance.name() }}', /has a syntax error at \(/],
    ['what is not closed', '{{ a', /never closed/],
    ['a missing end', '{% if a %}', /{% endif %} is missing/],
    ['endless nesting', '{% if a %}'.repeat(5_000), /nested more than/],
    ['endless brackets', `{{ ${'('.repeat(50_000)} }}`, /longer than/],
    ['a billion rounds', '{% for a in config %}'.repeat(30) + '{% endfor %}'.repeat(30), /too many steps/],
  ] as const) {
    it(`refuses ${name}`, () => {
      assert.throws(() => renderTemplate(text, variables), want);
    });
  }

  it('fails with nothing but a TemplateError, whatever it is given', () => {
    const word = fc.constantFrom(
      ...'{{ }} {% %} {# - if for endif else in config config_get ( ) [ . , | " not'.split(' '),
    );
    fc.assert(
      fc.property(fc.array(word), (words) => {
        try {
          renderTemplate(`{{ ${words.join(' ')} }}`, variables);
        } catch (error) {
          assert.ok(error instanceof TemplateError);
        }
      }),
    );
  });
});
