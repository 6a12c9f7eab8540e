// WordPress from Debian, before and after its security updates. Its content is a post and a media file.

import assert from 'node:assert/strict';
import { CURL, type Application, type RunInProject } from './application.ts';
import { MARIADB } from './databases.ts';
import { PHP_BASE } from './php.ts';

const WP_CONFIG = `<?php
foreach (['HOST', 'USER', 'PASSWORD', 'NAME'] as $key) define("DB_$key", getenv("WORDPRESS_DB_$key"));
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
if (($_SERVER['HTTP_X_FORWARDED_PROTO'] ?? '') == 'https') $_SERVER['HTTPS'] = 'on';
$table_prefix = 'wp_';
defined('ABSPATH') || define('ABSPATH', __DIR__ . '/');
require_once ABSPATH . 'wp-settings.php';`;

/** The installer sends a request to its own site, so the server needs a second process. */
const BUILD = `${PHP_BASE}
add_release() {
  dpkg-deb -x "$2" package; mkdir -p root/var/www; mv package/usr/share/wordpress root/var/www/html; rm -r package
  echo "$WP_CONFIG" > root/var/www/html/wp-config.php
  chown -R 33:33 root/var/www/html/wp-content
  commit php "$1" --config.volume=/var/www/html/wp-content --config.env=PHP_CLI_SERVER_WORKERS=2
}
set -- $(ls -v "$PACKAGES"/wordpress_*.deb)
add_release old "$1"; add_release new "$2"`;

const PASSWORD = 'correct-horse-battery';

/** Calls a method of the XML-RPC API. The values of `fields` are XML. */
async function call(
  run: RunInProject,
  method: string,
  fields: Readonly<Record<string, string>>,
): Promise<string> {
  const members = Object.entries(fields).map(
    ([name, value]) => `<member><name>${name}</name><value>${value}</value></member>`,
  );
  const params = ['1', 'alice', PASSWORD, `<struct>${members.join('')}</struct>`].map(
    (value) => `<param><value>${value}</value></param>`,
  );
  const request = `<methodCall><methodName>${method}</methodName><params>${params.join('')}</params></methodCall>`;
  const response = await run(`${CURL} $URL/xmlrpc.php -H 'Content-Type: text/xml' -d '${request}'`);
  assert.match(response, /<methodResponse>\s*<params>/);
  return response;
}

export const WORDPRESS: Application = {
  name: 'wordpress',
  port: 8081,
  image: { name: 'wordpress', script: BUILD, env: { WP_CONFIG } },
  movingTag: '6',
  database: { image: MARIADB, tag: '10.11' },
  versions: { old: /WordPress\/6\.1\.9"/, new: /WordPress\/6\.1\.\d\d"/ },
  setUp: async (run) => {
    const page = await run(`${CURL} "$URL/wp-admin/install.php?step=2" -d weblog_title=Notes \\
      -d user_name=alice -d admin_email=alice@example.org -d admin_password=${PASSWORD} -d admin_password2=${PASSWORD}`);
    assert.match(page, /Success!/);
  },
  readVersion: (run) => run(`${CURL} $URL/wp-links-opml.php`),
  store: async (run, title, { text, file }) => {
    const post = { post_title: title, post_content: text, post_status: 'publish' };
    const [, id] = /<string>(\d+)</.exec(await call(run, 'wp.newPost', post))!;
    const bits = `<base64>${Buffer.from(file).toString('base64')}</base64>`;
    const upload = { name: `${title}.txt`, type: 'text/plain', bits };
    const [url] = /https?:[^<]+\.txt/.exec(await call(run, 'wp.uploadFile', upload))!;
    return async () => {
      const { content } = JSON.parse(
        await run(`${CURL} "$URL/?rest_route=/wp/v2/posts/${id}"`),
      ) as {
        content: { rendered: string };
      };
      return {
        text: content.rendered.replaceAll(/<\/?p>|\n/g, ''),
        file: await run(`${CURL} ${url}`),
      };
    };
  },
};
