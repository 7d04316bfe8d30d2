# scripts/build-docs.ts adds the folders and the navigation.
site_name: Muster
use_directory_urls: false
theme:
  name: material
  font: false # it would come from the network
  icon: { logo: material/server-network }
  features: [navigation.tabs, navigation.sections, navigation.indexes, navigation.top, search.highlight]
  palette:
    - media: '(prefers-color-scheme: light)'
      scheme: default
      primary: indigo
      toggle: { icon: material/weather-night, name: Dark }
    - media: '(prefers-color-scheme: dark)'
      scheme: slate
      primary: indigo
      toggle: { icon: material/weather-sunny, name: Light }
extra_css: [site.css]
markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      # As forges name headings, so that one link works in both.
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }
