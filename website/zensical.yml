# The settings of the site. build.py adds the navigation and runs Zensical on a copy of docs/.
site_name: etcd-cluster
docs_dir: pages
site_dir: site
theme:
  font: false # otherwise, the browser downloads fonts
  features:
    - content.code.copy
    - navigation.footer
    - navigation.sections
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
plugins:
  - search
  - offline # links and search work without a web server
extra:
  polyfills:
    - iframe-worker.js # without a script of this name, the plugin `offline` adds one from a CDN
validation:
  invalid_links: true
  invalid_link_anchors: true
# Only the syntax that GitHub also supports.
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - sane_lists
  - tables
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # GitHub's anchors
