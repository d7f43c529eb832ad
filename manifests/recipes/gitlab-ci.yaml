# .gitlab-ci.yml: the verdicts as tests in the merge request.
covenant-scan:
  extends: covenant
  script:
    - covenant scan -o junit deploy > covenant.xml
  after_script:
    - covenant scan deploy || true

covenant:
  stage: test
  # An image of yours with a shell and covenant in it: see the README beside this file.
  image: registry.example.com/ci-with-covenant:latest
  rules:
    - changes: ["deploy/**/*"]
  script:
    - covenant check -o junit deploy > covenant.xml
  after_script:
    - covenant check deploy || true
  artifacts:
    when: always
    reports:
      junit: covenant.xml
