apiVersion: v2
name: quorate
description: A replicated BPMN engine
version: 0.1.0
appVersion: 0.1.0
