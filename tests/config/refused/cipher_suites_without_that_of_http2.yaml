change: {settings: {cipher_suites: [TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384]}}
want:
  - {key: settings.cipher_suites, text: "does not have the cipher suite that HTTP/2 requires.\n    Add TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"}
