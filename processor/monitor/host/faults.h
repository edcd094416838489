#pragma once
#include "processor/monitor/alert/faults.h"
