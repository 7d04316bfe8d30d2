import { secrets } from '../../../src/api/builtin.ts';
import { defineAction } from '../history/action.ts';

export const editSecret = defineAction({
  weight: 1,
  choose: (_random, model) => ({ token: model.invent('t') }),
  perform: ({ token }, run) => run.patch(secrets, 'token', { stringData: { TOKEN: token } }),
});
