# docs/build-site copies docs and the generated references to docs_dir. hooks.py takes the navigation from docs/README.md.
site_name: Assent
docs_dir: ../../build/site/source
site_dir: ../../build/site/html
exclude_docs: |
  /build-site
  /site/
not_in_nav: /api/java/legal/
strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
hooks: [hooks.py]
theme:
  name: material
  font: false
  features: [content.code.copy, navigation.footer, search.highlight]
extra_css: [style.css]
markdown_extensions:
  - attr_list
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format ""}
  - toc:
      permalink: true
      toc_depth: 3
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}  # GitHub's anchors
plugins:
  - search
  - mkdocstrings:
      handlers:
        python:
          paths: [../../clients/python]
          options:
            docstring_style: null
            filters: public
            inherited_members: true
            line_length: 88
            merge_init_into_class: true
            separate_signature: true
            show_if_no_docstring: true
            show_root_heading: true
            show_signature_annotations: true
            show_source: false
extra:
  # On the site, a link to one of these paths leads to its generated reference.
  references:
    client: api/cpp/annotated.html
    clients/go: api/go/README.md
    clients/java: api/java/index.html
    clients/node: api/node/index.html
    clients/python: api/python/README.md
    proto/assent/v1: api/proto/README.md
